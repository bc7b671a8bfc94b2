/**
 * Listeners: bound addresses, one socket per worker each, the connections they admit, and what is settled on a connection
 * before its protocol begins: a PROXY header, TLS, a server name.
 *
 * <p>Entry types: {@link io.millrace.proxy.traffic.listener.Listener} and {@link io.millrace.proxy.traffic.listener.BoundSocket}; for one
 * connection {@link io.millrace.proxy.traffic.listener.Entrance} and its {@link io.millrace.proxy.traffic.listener.Step}s. A connection is
 * admitted on the worker whose socket accepted it and never leaves that worker. Its protocol is the business of {@code l4}
 * and {@code http}.
 */
package io.millrace.proxy.traffic.listener;
