/** The {@code priority} of a route. The entry type is {@link PrioritySpec}. A pool's queue applies it, on a worker. */
package io.millrace.proxy.feature.policy.priority;
