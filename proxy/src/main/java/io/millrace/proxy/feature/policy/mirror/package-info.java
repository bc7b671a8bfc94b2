/** The policy {@code mirror}. {@link MirrorSpec} is its entry; the rest runs on the workers. */
package io.millrace.proxy.feature.policy.mirror;
