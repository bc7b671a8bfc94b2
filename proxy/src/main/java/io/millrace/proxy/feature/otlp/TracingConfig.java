package io.millrace.proxy.feature.otlp;

/**
 * What is done about traces of requests.
 *
 * @param sampledPart of the traces that begin here, from 0 to 1
 * @param spans where spans are told; null for nowhere
 */
public record TracingConfig(double sampledPart, OtlpConfig spans) {}
