/**
 * What collectors are told by OTLP: all meters, and requests as spans of their traces.
 *
 * <p>Begin with {@link io.millrace.proxy.feature.otlp.Collectors}. OpenTelemetry's classes are known here alone, and loaded when a collector is configured.
 * Threading: a thread for each collector; nobody waits for it.
 */
package io.millrace.proxy.feature.otlp;
