/**
 * HTTP/2 below its messages: frames, settings, windows, the compression of fields, the states of streams, and what a peer may
 * do too often. The same for both ends of a connection: what a server and a client do otherwise is their
 * {@link io.millrace.proxy.traffic.h2.Http2Owner}'s business.
 *
 * <p>Also here: blocks of fields as the text of HTTP/1.1 ({@link io.millrace.proxy.traffic.h2.RequestText} and its like), and a
 * stream as a socket ({@link io.millrace.proxy.traffic.h2.TunnelSocket}). Not here: exchanges.
 *
 * <p>Entry type: {@link io.millrace.proxy.traffic.h2.Http2Connection}. Threading: everything of a connection on its worker.
 */
package io.millrace.proxy.traffic.h2;
