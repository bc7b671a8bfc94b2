package io.millrace.proxy.config;

import java.time.Duration;

/**
 * How long an HTTP listener waits for its clients.
 *
 * @param requestHead first byte to end of the head, whatever arrives in between
 * @param requestBody grace of a body before {@link ListenerLimits#minBodyRate} counts
 * @param clientIdle a connection without a request
 * @param request whole exchange, null = off
 * @param tunnelDrain grace of an upgraded connection when its listener is removed
 * @param abortOnClose how long after a request a FIN is a half-close, null = always
 */
public record HttpTimeouts(
        Duration requestHead,
        Duration requestBody,
        Duration clientIdle,
        Duration request,
        Duration tunnelDrain,
        Duration abortOnClose) {}
