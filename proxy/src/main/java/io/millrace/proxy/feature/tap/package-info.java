/**
 * {@code millrace ctl tap}: matching requests, live. The entry type is {@link io.millrace.proxy.feature.tap.TapFeature}.
 *
 * <p>Threading: workers filter and queue, and the admin loop sends. It has no thread of its own.
 */
package io.millrace.proxy.feature.tap;
