/**
 * The {@code compression} policy. The entry type is {@link io.millrace.proxy.feature.policy.compression.Compression}. All of it runs on
 * the event loop of the response.
 */
package io.millrace.proxy.feature.policy.compression;
