/** Registers the metrics of the core. Entry type: {@code NodeMeters}, on the thread that applies a configuration. */
package io.millrace.proxy.node.metrics;
