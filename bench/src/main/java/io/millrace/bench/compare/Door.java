package io.millrace.bench.compare;

import java.util.Set;
import java.util.stream.Collectors;

/**
 * A port of a proxy: what is spoken there, and whether the traffic is bulk, for peers that are configured differently for that. H2 is HTTP/2 in
 * clear text, TLS is HTTPS with both versions. TCP_HALF_CLOSE belongs to proxies that pass on the end of input of one side while the other one may
 * still send. POLICIES is HTTP with three header edits, a rewrite and a rate limit. Each {@link Group} of doors belongs to
 * a process of its own, which has only that group's configuration.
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
    PRODUCTION_TLS,
    STATIC,
    STATIC_TLS,
    COMPRESSION,
    CACHE,
    CACHE_TLS,
    HTTP3,
    TCP_CHECKS,
    HTTP_CHECKS,
    SITES,
    SCRAPE,
    GOODPUT,
    GOODPUT_TUNED,
    RECOVERY,
    RECOVERY_TUNED;

    /** The doors that one process of a proxy serves together. */
    enum Group {
        MINIMAL(""),
        PRODUCTION("production-"),
        CONTENT("content-"),
        HTTP3("production-"),
        TCP_CHECKS("checks-"),
        HTTP_CHECKS("checks-"),
        SITES("sites-"),
        GOODPUT("goodput-"),
        GOODPUT_TUNED("goodput-"),
        RECOVERY("recovery-"),
        RECOVERY_TUNED("recovery-");

        private final String templatePrefix;

        Group(String templatePrefix) {
            this.templatePrefix = templatePrefix;
        }

        /** The file in {@code bench/peers} that configures this group, for a program whose files end in {@code suffix}. */
        String template(String suffix) {
            return templatePrefix + suffix;
        }
    }

    Group group() {
        return switch (this) {
            case HTTP, TCP, TCP_HALF_CLOSE, HTTP_BULK, TCP_BULK, H2, TLS, POLICIES -> Group.MINIMAL;
            case PRODUCTION, PRODUCTION_TLS -> Group.PRODUCTION;
            case STATIC, STATIC_TLS, COMPRESSION, CACHE, CACHE_TLS -> Group.CONTENT;
            case HTTP3 -> Group.HTTP3;
            case TCP_CHECKS -> Group.TCP_CHECKS;
            case HTTP_CHECKS -> Group.HTTP_CHECKS;
            case SITES, SCRAPE -> Group.SITES;
            case RECOVERY -> Group.RECOVERY;
            case RECOVERY_TUNED -> Group.RECOVERY_TUNED;
            case GOODPUT -> Group.GOODPUT;
            case GOODPUT_TUNED -> Group.GOODPUT_TUNED;
        };
    }

    /** Those of {@code doors} that belong to {@code group}. */
    static Set<Door> select(Set<Door> doors, Group group) {
        return doors.stream().filter(door -> door.group() == group).collect(Collectors.toSet());
    }

    /** The door that stands in for this one with a proxy that has one configuration for everything. */
    Door plain() {
        return switch (this) {
            case HTTP, HTTP_BULK -> HTTP;
            case TCP, TCP_BULK -> TCP;
            default -> this;
        };
    }
}
