package io.millrace.proxy.node.problems;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import org.jspecify.annotations.NullMarked;

/** Where the reason for an outcome lies. A request counts at several places, but only this one reports it. */
@NullMarked
enum Scope {
    NODE,
    LISTENER,
    /** A policy or a local action of a route. */
    ROUTE,
    POOL,
    /** A refusal, which is a problem only where it has replaced service. */
    RULE,
    /** Served, or turned away on purpose. */
    NONE;

    static Scope of(Cause cause) {
        return switch (cause.word()) {
            case "node_full", "out_of_memory", "out_of_resources", "bug" -> NODE;
            case "listener_full", "too_many_handshakes", "handshake_overload", "source_full", "evicted" -> LISTENER;
            case "auth_failed", "auth_overloaded", "file_error", "files_overloaded", "body_unreadable", "slow_policy" ->
                ROUTE;
            case "local_4xx",
                    "local_5xx",
                    "not_cached",
                    "stopping",
                    "rate_limited",
                    "concurrency_limited",
                    "connection_limited" -> NONE;
            default ->
                switch (cause.outcome()) {
                    case SERVED -> NONE;
                    case REFUSED -> cause.byOperator() ? NONE : RULE;
                    case FAILED, ABANDONED, COVERED, SHED -> POOL;
                };
        };
    }

    long count(OutcomeSnapshot outcomes) {
        long count = 0;
        for (Cause cause : outcomes.counts().keySet()) {
            count += of(cause) == this ? outcomes.count(cause) : 0;
        }
        return count;
    }
}
