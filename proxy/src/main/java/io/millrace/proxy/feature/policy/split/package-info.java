/** The {@code split} action. The entry type is {@link SplitSpec}. One action serves all workers. */
package io.millrace.proxy.feature.policy.split;
