/** The {@code rewrite} policy. The entry type is {@link RewriteSpec}. It runs on the request's event loop. */
package io.millrace.proxy.feature.policy.rewrite;
