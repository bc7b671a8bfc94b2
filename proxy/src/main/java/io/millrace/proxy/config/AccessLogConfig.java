package io.millrace.proxy.config;

import io.millrace.proxy.config.value.LogFormat;
import io.millrace.proxy.config.value.LogTarget;

/**
 * A line for each exchange, or for each connection where no HTTP is read.
 *
 * @param queueBytes of lines that wait to be written, for each worker; what comes above is dropped
 * @param maxBytes size of a file at which another one is begun, 0 = any
 * @param keep how many files that are full are kept
 */
public record AccessLogConfig(LogTarget to, LogFormat format, int queueBytes, int maxBytes, int keep) {}
