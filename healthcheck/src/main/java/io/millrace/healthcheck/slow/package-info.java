/**
 * Tells slow or failing endpoints from busy ones, and from requests that are slow or fail everywhere.
 *
 * <p>Entry types: {@link io.millrace.healthcheck.slow.PoolSampler}, through which the data path times a few requests,
 * and {@link io.millrace.healthcheck.slow.SlowDetector}, which demotes and returns endpoints.
 *
 * <p>Threading: the samplers, samples and trials are shared without locks. The rest belongs to the health loop.
 */
package io.millrace.healthcheck.slow;
