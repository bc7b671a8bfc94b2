/**
 * Service discovery. {@link io.millrace.proxy.feature.discovery.DiscoveryFeature} is the entry. Each source blocks on a
 * thread of its own, and {@code millrace-discovery} applies what they have found.
 */
package io.millrace.proxy.feature.discovery;
