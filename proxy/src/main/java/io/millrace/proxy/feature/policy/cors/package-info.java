/** The {@code cors} policy. The entry type is {@link CorsSpec}. It runs on the request's event loop. */
package io.millrace.proxy.feature.policy.cors;
