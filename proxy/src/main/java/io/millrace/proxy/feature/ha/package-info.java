/**
 * One address in front of all nodes. {@link io.millrace.proxy.feature.ha.KeepalivedFile} and
 * {@link io.millrace.proxy.feature.ha.BirdFile} generate those programs' configurations, and
 * {@link io.millrace.proxy.feature.ha.RouteWatch} ties BIRD to a node's readiness. These run on the command's thread.
 * {@link io.millrace.proxy.feature.ha.AddressHandover} gives the addresses up, on the thread that stops the node.
 * {@link io.millrace.proxy.feature.ha.NodeHa} watches who holds them and drains the node, on a thread of its own.
 */
package io.millrace.proxy.feature.ha;
