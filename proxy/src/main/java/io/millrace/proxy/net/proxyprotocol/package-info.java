/**
 * The PROXY protocol, versions 1 and 2: the header by which a proxy tells, before the first byte of a connection, whose
 * connection it carries.
 *
 * <p>Entry types: {@link io.millrace.proxy.net.proxyprotocol.ProxyHeaderReader} and {@link
 * io.millrace.proxy.net.proxyprotocol.ProxyHeaderWriter}. Not here: who may send one, and how long it may take, which the listener
 * knows; and who is sent one, which the pool does. No sockets, no clock; values are immutable.
 *
 * <p>Spec: "The PROXY protocol, versions 1 &amp; 2", haproxy.org, sections 2.1 and 2.2.
 */
package io.millrace.proxy.net.proxyprotocol;
