/**
 * Runtime decisions above the configuration: operator overrides and failback holds. They apply to one node or to the
 * whole cluster, and are stored in the state directory.
 *
 * <p>Entry type: {@link io.millrace.proxy.control.decision.Decisions}. Each feature keeps its decisions there as records of
 * its own kinds, and follows them. Threads: {@code millrace-decisions} applies what peers send and what expires.
 * It does not run while there is nothing to do.
 */
package io.millrace.proxy.control.decision;
