/**
 * HTTP/3 for clients. Its request streams have the interface of HTTP/2's. Netty's codec handles the other streams.
 *
 * <p>Entry type: {@link io.millrace.proxy.traffic.h3.Http3Connection}. Thread: the connection's worker.
 */
package io.millrace.proxy.traffic.h3;
