/**
 * TLS of connections: certificates and keys as they are watched and chosen, the engines of listeners and pools, what a
 * handshake has found out, and a socket that speaks TLS over another one.
 *
 * <p>Entry type for bytes: {@link io.millrace.proxy.net.tls.TlsSocket}; for engines {@link io.millrace.proxy.net.tls.ServerTls} and {@link
 * io.millrace.proxy.net.tls.ClientTls}. What is said inside is not known here. Thread: the worker of the connection, where a type does
 * not say otherwise; files are read by no worker.
 */
package io.millrace.proxy.net.tls;
