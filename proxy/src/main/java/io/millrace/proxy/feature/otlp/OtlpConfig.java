package io.millrace.proxy.feature.otlp;

import io.millrace.proxy.config.value.SecretHeaders;
import java.net.URI;
import java.time.Duration;

/**
 * A collector that is told by OTLP over HTTP.
 *
 * @param interval between two calls at most
 * @param headers from {@code headers-file}
 */
public record OtlpConfig(URI url, Duration interval, SecretHeaders headers) {}
