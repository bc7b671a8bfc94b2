/**
 * The wire format of FastCGI 1.0 for one request on a connection, which health checks and the proxy share. {@link
 * io.millrace.healthcheck.fastcgi.FastCgiParams} writes a request, and {@link
 * io.millrace.healthcheck.fastcgi.FastCgiParser} reads the response.
 *
 * <p>Threading: each object belongs to one thread.
 */
package io.millrace.healthcheck.fastcgi;
