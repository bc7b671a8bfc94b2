/**
 * The files of a node in {@code node.state-dir}. Entry type: {@link io.millrace.proxy.control.store.StateDirectory}.
 * Threads: a {@code millrace-state} for each user of the directory, while it has something to write.
 */
package io.millrace.proxy.control.store;
