/**
 * Layer 7: exchanges, and the HTTP connections on both sides of them.
 *
 * <p>A client's bytes come in at {@link io.millrace.proxy.traffic.http.Http1Downstream}, or {@link io.millrace.proxy.traffic.http.Http2Downstream}
 * or {@link io.millrace.proxy.traffic.http.Http3Downstream} with a {@link io.millrace.proxy.traffic.http.MultiplexedRequest} for each request.
 * Whichever it is, the head becomes one text, which
 * {@code traffic.wire} judges, and goes to an {@link io.millrace.proxy.traffic.http.Exchange}. The exchange runs the route's plan. Its
 * {@link io.millrace.proxy.traffic.http.BackendCall} finds an endpoint and a way there: an {@link io.millrace.proxy.traffic.http.Http1Upstream}, or an
 * {@link io.millrace.proxy.traffic.http.Http2UpstreamStream} on a shared connection. It retries where that is safe, and lets the two sides
 * stream to each other: a {@link io.millrace.proxy.traffic.http.DownstreamStream} and an {@link io.millrace.proxy.traffic.http.UpstreamStream},
 * of which it does not know the version. All of it runs on the worker of the client's connection.
 *
 * <p>Not here: frames of HTTP/2, which are {@code traffic.h2}'s, and sockets.
 */
package io.millrace.proxy.traffic.http;
