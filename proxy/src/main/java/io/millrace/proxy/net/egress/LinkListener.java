package io.millrace.proxy.net.egress;

import org.jspecify.annotations.NullMarked;

/** Receives what live traffic finds out about links. Workers call it, so it must not block. */
@NullMarked
@FunctionalInterface
public interface LinkListener {

    /**
     * A connect over {@code link} failed or stalled, and another link then reached the same endpoint. Called once for
     * each connect backoff, so at most once a second for each endpoint and link.
     */
    void onConnectFailed(EndpointLinks endpoint, Link link, String reason);
}
