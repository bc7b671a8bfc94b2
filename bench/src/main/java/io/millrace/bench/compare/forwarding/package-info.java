/**
 * The study of kernel forwarding: {@link io.millrace.bench.compare.forwarding.ForwardingStudy}. It measures
 * on one thread in the client's network namespace.
 */
package io.millrace.bench.compare.forwarding;
