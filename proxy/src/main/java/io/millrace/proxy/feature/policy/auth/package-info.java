/** The {@code auth} policy. The entry type is {@link AuthSpec}. Hashes and file reads run on threads of their own. */
package io.millrace.proxy.feature.policy.auth;
