/**
 * Background work: threads that exist only while they are used, and the delay before a retry.
 *
 * <p>Entry type: {@link io.millrace.healthcheck.thread.OnDemandThread}. Threading: any thread.
 */
package io.millrace.healthcheck.thread;
