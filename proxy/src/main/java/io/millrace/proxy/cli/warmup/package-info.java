/**
 * Has the JIT compiler compile the data path before clients need it, by sending traffic through a temporary sample
 * node. {@link io.millrace.proxy.cli.warmup.WarmUp} is the entry type. Threading: one thread runs all clients, and
 * another the backends.
 */
package io.millrace.proxy.cli.warmup;
