/**
 * What requests and connections record while an operator taps them. The entry type is {@link
 * io.millrace.proxy.traffic.tap.TapPoint}; the filters and the command are in {@code feature.tap}.
 *
 * <p>Threading: one worker.
 */
package io.millrace.proxy.traffic.tap;
