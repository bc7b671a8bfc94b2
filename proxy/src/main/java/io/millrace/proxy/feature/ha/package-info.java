/**
 * One address in front of all nodes. {@link io.millrace.proxy.feature.ha.KeepalivedFile} and
 * {@link io.millrace.proxy.feature.ha.BirdFile} generate those programs' configurations, and
 * {@link io.millrace.proxy.feature.ha.RouteWatch} ties BIRD to a node's readiness. All run on the command's thread.
 */
package io.millrace.proxy.feature.ha;
