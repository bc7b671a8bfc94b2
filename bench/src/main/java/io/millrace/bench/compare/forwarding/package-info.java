/**
 * The studies of kernel forwarding: {@link io.millrace.bench.compare.forwarding.ForwardingStudy} and {@link
 * io.millrace.bench.compare.forwarding.FlowsStudy}. Each measures on one thread in the client's network namespace.
 */
package io.millrace.bench.compare.forwarding;
