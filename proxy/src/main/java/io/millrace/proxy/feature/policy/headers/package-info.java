/** Request and response header edits. The entry type is {@link HeaderEditsSpec}. They run on the event loop. */
package io.millrace.proxy.feature.policy.headers;
