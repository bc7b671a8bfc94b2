/** The {@code redirect} action. The entry type is {@link RedirectSpec}. It runs on the request's event loop. */
package io.millrace.proxy.feature.policy.redirect;
