/**
 * The {@code compression} policy. The entry type is {@link CompressionSpec}. All of it runs on
 * the event loop of the response.
 */
package io.millrace.proxy.feature.policy.compression;
