/**
 * Policies that decide whether a request may pass: access lists, rate limits and authentication, and the conditions of
 * routes.
 *
 * <p>Entry types: the request filters. Threading: one filter serves all workers; password hashes and file reads run on
 * threads of their own.
 */
package io.millrace.proxy.feature.policy.guard;
