/** The {@code rate-limit} policy. The entry type is {@link RateLimitSpec}. One filter serves all workers. */
package io.millrace.proxy.feature.policy.ratelimit;
