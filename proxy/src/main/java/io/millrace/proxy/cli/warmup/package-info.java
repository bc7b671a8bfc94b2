/**
 * Has the JIT compiler compile the data path before clients need it, by sending traffic through a temporary sample
 * node. {@link io.millrace.proxy.cli.warmup.WarmUp} is the entry type, and
 * {@link io.millrace.proxy.cli.warmup.FirstRequests} the short run before the listeners open.
 * Threading: one thread runs all clients, and
 * another the backends.
 */
package io.millrace.proxy.cli.warmup;
