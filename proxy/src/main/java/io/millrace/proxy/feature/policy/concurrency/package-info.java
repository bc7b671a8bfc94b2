/** The {@code concurrency-limit} policy. The entry type is {@link ConcurrencyLimitSpec}. One filter serves all workers. */
package io.millrace.proxy.feature.policy.concurrency;
