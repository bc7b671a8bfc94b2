/** The {@code retries} policy. The entry type is {@link RetriesSpec}. The exchange sends the retries. */
package io.millrace.proxy.feature.policy.retries;
