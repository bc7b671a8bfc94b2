/** The {@code access} policy of a route. The entry type is {@link RouteAccessSpec}. One filter serves all workers. */
package io.millrace.proxy.feature.policy.access;
