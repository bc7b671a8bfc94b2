/**
 * Disaster-recovery drills: a lease that fails zones, endpoints, address pools, links or nodes until each node ends it.
 *
 * <p>Entry type: {@link io.millrace.proxy.feature.drill.Drills}. Thread: {@code millrace-decisions}, or the caller that starts or stops a drill.
 */
package io.millrace.proxy.feature.drill;
