package io.millrace.proxy.feature.policy.auth;

import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Where keys are read, and how often. Routes with equal sources share one {@link WatchedKeys}.
 *
 * @param trusted the CAs of a URL; empty for the system's
 */
@NullMarked
record KeySource(KeyLocation location, List<Certificate> trusted, Duration refresh) {
    /** Null for a file. */
    @Nullable
    String url() {
        return location instanceof KeyLocation.Url url ? url.uri().toString() : null;
    }
}
