/**
 * The way out for the HTTP calls of the control plane. Health checks and traffic do not use it.
 *
 * <p>Entry type: {@link io.millrace.healthcheck.http.OutgoingHttp}. Threading: any thread.
 */
package io.millrace.healthcheck.http;
