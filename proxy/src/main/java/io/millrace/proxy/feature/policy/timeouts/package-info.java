/** The {@code timeouts} of a route. The entry type is {@link RouteTimeoutsSpec}. The exchange enforces them. */
package io.millrace.proxy.feature.policy.timeouts;
