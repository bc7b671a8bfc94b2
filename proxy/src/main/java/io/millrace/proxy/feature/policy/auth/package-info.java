/** The {@code auth} policy. The entry type is {@link AuthSpec}. Hashes, signatures and reads have their own threads. */
package io.millrace.proxy.feature.policy.auth;
