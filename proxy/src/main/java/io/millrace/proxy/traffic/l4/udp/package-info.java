/**
 * Datagrams at layer 4: which of them belong together, and their way between clients and endpoints.
 *
 * <p>Entry types: {@link io.millrace.proxy.traffic.l4.udp.UdpRelay} for the datagrams of a listener on one worker; {@link
 * io.millrace.proxy.traffic.l4.udp.FlowTable} for its flows, which is pure logic.
 */
package io.millrace.proxy.traffic.l4.udp;
