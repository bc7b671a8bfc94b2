/** The {@code max-body} policy. The entry type is {@link BodyLimitSpec}. The exchange enforces the limit. */
package io.millrace.proxy.feature.policy.maxbody;
