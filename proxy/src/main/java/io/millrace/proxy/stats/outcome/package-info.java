/**
 * What each client got. Start with {@link io.millrace.proxy.stats.outcome.Outcome}.
 *
 * <p>Workers count in the {@link io.millrace.proxy.stats.outcome.OutcomeCounts} of a listener, a route, a pool and an
 * endpoint. Any thread may read them.
 */
package io.millrace.proxy.stats.outcome;
