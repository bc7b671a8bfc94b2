/**
 * The shared HTTP cache (RFC 9111). {@link io.millrace.proxy.feature.cache.CacheSpec} puts a {@code RouteCache} on a route;
 * all routes of a node use one {@code CacheStore}. Requests are served on their workers, and {@code millrace-cache} evicts.
 */
package io.millrace.proxy.feature.cache;
