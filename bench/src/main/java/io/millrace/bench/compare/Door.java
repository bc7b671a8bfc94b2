package io.millrace.bench.compare;

import java.util.Set;
import java.util.stream.Collectors;

/**
 * A port of a proxy: what is spoken there, and whether the traffic is bulk, for peers that are configured differently for that. H2 is HTTP/2 in
 * clear text, TLS is HTTPS with both versions. TCP_HALF_CLOSE belongs to proxies that pass on the end of input of one side while the other one may
 * still send. POLICIES is HTTP with three header edits, a rewrite and a rate limit. The PRODUCTION doors belong to a
 * second process of each proxy, which has only the configuration of the production workload.
 */
enum Door {
    HTTP,
    TCP,
    TCP_HALF_CLOSE,
    HTTP_BULK,
    TCP_BULK,
    H2,
    TLS,
    POLICIES,
    PRODUCTION,
    PRODUCTION_TLS;

    boolean isProduction() {
        return this == PRODUCTION || this == PRODUCTION_TLS;
    }

    /** Those of {@code doors} that the production process has, or those that the other process has. */
    static Set<Door> select(Set<Door> doors, boolean production) {
        return doors.stream().filter(door -> door.isProduction() == production).collect(Collectors.toSet());
    }

    /** The door that stands in for this one with a proxy that has one configuration for everything. */
    Door plain() {
        return switch (this) {
            case HTTP, HTTP_BULK -> HTTP;
            case TCP, TCP_BULK -> TCP;
            case TCP_HALF_CLOSE, H2, TLS, POLICIES, PRODUCTION, PRODUCTION_TLS -> this;
        };
    }
}
