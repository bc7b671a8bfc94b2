/**
 * Reports overload control, and keeps learned limits through reloads and upgrades. The entry type is {@link
 * OverloadFeature}. It has no thread; the control itself is in {@code backend.overload} and {@code backend.pool}.
 */
package io.millrace.proxy.feature.overload;
