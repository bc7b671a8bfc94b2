/**
 * What the node counts, as others read it.
 *
 * <p>Meters are made where the counted things are known, in {@code node}. Nothing here runs before somebody asks. Begin with
 * {@link io.millrace.proxy.stats.metrics.PrometheusText}. Threading: any thread but a worker.
 */
package io.millrace.proxy.stats.metrics;
