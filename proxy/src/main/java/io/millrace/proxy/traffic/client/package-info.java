/**
 * Who speaks on a downstream connection: its addresses, whether they came from the kernel or from a proxy in front, and what
 * was agreed before the first byte of the protocol itself.
 *
 * <p>Not here: what a request says about its client. Entry type: {@link io.millrace.proxy.traffic.client.Client}. Threading: immutable
 * values of a connection, on its worker.
 */
package io.millrace.proxy.traffic.client;
