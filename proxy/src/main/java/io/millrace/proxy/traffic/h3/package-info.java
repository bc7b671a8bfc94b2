/**
 * HTTP/3 for clients, on Netty's codec. Its streams have the interface of HTTP/2's.
 *
 * <p>Entry type: {@link io.millrace.proxy.traffic.h3.Http3Connection}. Thread: the connection's worker.
 */
package io.millrace.proxy.traffic.h3;
