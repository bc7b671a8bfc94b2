/**
 * QUIC for clients, on Netty's codec: routing by connection ID, address validation, and connections.
 *
 * <p>Entry type: {@link io.millrace.proxy.net.quic.QuicPort}, which takes the datagrams of a socket. Thread: the worker
 * that accepted the connection.
 */
package io.millrace.proxy.net.quic;
