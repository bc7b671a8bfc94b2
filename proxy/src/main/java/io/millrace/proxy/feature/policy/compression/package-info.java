/**
 * The {@code compression} policy. The entry type is {@link CompressionSpec}. Libraries are loaded by the
 * thread that applies the configuration; all else runs on the event loop of the response.
 */
package io.millrace.proxy.feature.policy.compression;
