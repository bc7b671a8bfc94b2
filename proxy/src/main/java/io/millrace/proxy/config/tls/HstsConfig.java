package io.millrace.proxy.config.tls;

import java.time.Duration;

/**
 * What browsers are told to remember: that this host is to be asked over TLS only (RFC 6797).
 *
 * @param maxAge how long they remember it; zero makes them forget
 * @param includeSubdomains whether it holds for everything below the host too
 * @param preload whether the host agrees to be on the browsers' own lists
 */
public record HstsConfig(Duration maxAge, boolean includeSubdomains, boolean preload) {}
