/** The {@code respond} action. The entry type is {@link RespondSpec}. It runs on the request's event loop. */
package io.millrace.proxy.feature.policy.respond;
