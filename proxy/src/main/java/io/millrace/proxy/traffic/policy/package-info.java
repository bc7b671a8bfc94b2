/**
 * What a route does with a request. Each route is compiled into an immutable {@link io.millrace.proxy.traffic.policy.RoutePlan}:
 * request filters, one action, and response filters. A {@link PolicyType} supplies its part of the plan.
 *
 * <p>Threading: plans and policies are shared by all workers. They are called on the worker of the client's connection
 * and must not block it.
 */
package io.millrace.proxy.traffic.policy;
