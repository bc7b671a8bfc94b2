package io.millrace.proxy.backend.pool;

import io.millrace.proxy.stats.tally.Tally;

/**
 * Where a route of a listener leads, and what has come of all that took it.
 *
 * @param label the route's name in metrics
 * @param serverName the SNI name that has chosen the route; null for none
 */
public record PoolRoute(String label, PoolRef pool, Tally tally, String serverName) {}
