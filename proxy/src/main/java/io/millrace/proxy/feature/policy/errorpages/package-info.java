/** The {@code error-pages} policy. The entry type is {@link ErrorPagesPolicy}. It runs on the event loop. */
package io.millrace.proxy.feature.policy.errorpages;
