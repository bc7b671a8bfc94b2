/** The measurements of {@code bench/discovery.sh}. The entry is {@link io.millrace.bench.discovery.DiscoveryBench}. */
package io.millrace.bench.discovery;
