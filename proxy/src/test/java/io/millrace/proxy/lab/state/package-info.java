/**
 * The table in {@code STATE.md} as a test. Each row has {@code Probe}s that create and observe its state.
 * {@code StateRun} takes them through the same events on one node, and {@code StateRow} reads the expected results.
 */
package io.millrace.proxy.lab.state;
