package io.millrace.proxy.feature.policy.auth;

import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Where keys are read, and how often. Routes with equal sources share one {@link WatchedKeys}.
 *
 * @param trusted the CAs of a URL; empty for the system's
 */
@NullMarked
record KeySource(KeyLocation location, List<Certificate> trusted, Duration refresh) {}
