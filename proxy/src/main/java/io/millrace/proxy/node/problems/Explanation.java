package io.millrace.proxy.node.problems;

import io.millrace.proxy.config.ConnectionPolicy;
import io.millrace.proxy.config.OverloadConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.Role;
import io.millrace.proxy.config.WhenFull;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.traffic.listener.Listener;
import org.jspecify.annotations.NullMarked;

/** A cause in an operator's words, and the key or the action that would help. */
@NullMarked
record Explanation(String cause, String advice) {

    static Explanation ofNode(Cause cause) {
        return switch (cause.word()) {
            case "node_full" ->
                of("it is at its connection limit", "raise limits.connections and the file descriptor limit");
            case "out_of_memory" ->
                of("its memory budget is used up", "raise node.memory-budget, or lower limits.buffer");
            case "out_of_resources" ->
                of(
                        "it is short of file descriptors or memory",
                        "raise the file descriptor limit (LimitNOFILE) or node.memory-budget, or lower limits.connections");
            default -> of("internal errors", "see the node log");
        };
    }

    static Explanation ofListener(Cause cause, Listener listener) {
        if (listener.protocol() == Protocol.UDP) {
            return cause.word().equals("source_full")
                    ? of("a client's new flows are dropped at its flow limit", "raise udp.max-flows-per-source")
                    : of("flows are dropped at the flow limit", "raise udp.max-flows, or lower udp.idle-timeout");
        }
        if (cause.word().equals("handshake_overload")) {
            return of(
                    "new clients arrive faster than this node can do TLS handshakes",
                    "add cores or nodes, use an ECDSA certificate, or set connection-limit");
        }
        if (!cause.equals(Cause.LISTENER_FULL)) {
            return of("new clients are turned away at the TLS handshake limit", "raise tls.max-handshakes");
        }
        int limit = listener.settings().maxConnections();
        return listener.settings().whenFull() == WhenFull.WAIT
                ? of(
                        "new clients wait at the connection limit",
                        "raise " + (limit > 0 ? "max-connections or " : "") + "limits.connections")
                : of("new clients are turned away at the connection limit", "raise max-connections");
    }

    static Explanation ofRoute(Cause cause) {
        if (cause.word().equals("auth_overloaded")) {
            return of(
                    "authentication is overloaded (auth_overloaded)",
                    "add capacity to the service of auth or to this node, or set rate-limit");
        }
        String keys = switch (cause.word()) {
            case "auth_denied", "auth_failed" -> "auth and its service, keys or users";
            case "access_denied", "denied" -> "access";
            case "file_not_found", "file_forbidden", "file_error", "files_overloaded", "body_unreadable" ->
                "static and its files";
            case "slow_policy" -> "the service of auth or the disk of static";
            case "no_route" -> "routes";
            case "body_too_large" -> "max-body";
            case "untrusted_proxy", "bad_proxy_header" -> "proxy-protocol";
            case "handshake_failed", "unknown_name", "plain_http", "misdirected" -> "tls and its certificates";
            default -> "the access log and the last reload";
        };
        String what = switch (cause.outcome()) {
            case REFUSED -> "it used to serve them, and now refuses them";
            case ABANDONED -> "they give up waiting";
            default -> "a policy or local action fails";
        };
        return of(what + " (" + cause.word() + ")", "check " + keys);
    }

    static Explanation ofPool(Cause cause, PoolConfig pool, boolean layer4, boolean idleBackup) {
        ConnectionPolicy policy = pool.connections();
        OverloadConfig overload = policy.overload();
        boolean couldSpill = !layer4 && idleBackup && pool.tiers().sharesTraffic();
        String relief = "add capacity";
        if (!layer4 && overload == null) {
            relief = "set overload: on";
        } else if (couldSpill && overload != null && !overload.spill()) {
            relief = "set overload.spill to use the idle backup";
        }
        boolean hasBackup = pool.zones().stream().anyMatch(zone -> zone.role() == Role.BACKUP);
        boolean hasLimits = policy.limits() != null;
        String queue = hasLimits ? relief + ", or raise limits.per-endpoint" : relief;
        String queueTimeout = hasLimits ? "limits.queue-timeout" : "timeouts.response-head";
        String failover =
                !layer4 && overload == null ? ", or set overload: on to move traffic to endpoints that work" : "";
        return switch (cause.word()) {
            case "slow_response" ->
                of(
                        "the backends are too slow or overloaded",
                        relief + (layer4 ? ", or set limits.per-endpoint" : ", or lower timeouts.response-head"));
            case "slow_connect" ->
                of("they give up while no endpoint accepts", "check the endpoints, or lower timeouts.connect");
            case "overloaded" -> of("the pool is overloaded and sheds requests", relief);
            case "queued" ->
                of("the pool is overloaded, and they give up in its queue", relief + ", or lower " + queueTimeout);
            case "queue_full" ->
                of("the pool is overloaded, and " + (hasLimits ? "limits.queue" : "its queue") + " is full", queue);
            case "queue_timeout" -> of("the pool is overloaded, and they reach " + queueTimeout, queue);
            case "head_too_late" -> timeout("timeouts.response-head", relief);
            case "request_timeout" -> timeout("timeouts.request", relief);
            case "stalled" ->
                of(
                        "transfers stall, and time out",
                        "check the backends and the path MTU, or raise timeouts.stream-idle" + failover);
            case "stalled_body" ->
                of("responses stall after their headers", "check the backends and the path MTU" + failover);
            case "unavailable", "no_endpoint", "endpoint_lost" ->
                of(
                        "no endpoint can be reached",
                        "check the endpoints" + (hasBackup ? "" : ", or add a zone with role: backup"));
            case "stale" ->
                of(
                        "the cache serves stale responses in place of errors",
                        "restore the backends before cache.stale-if-error ends");
            case "no_tunnel", "http1_required" -> of("the backends need HTTP/1.1", "check upstream-protocol");
            default ->
                of(
                        "the backends fail (" + cause.word() + ")",
                        "see their logs, and make health-check detect it" + failover);
        };
    }

    private static Explanation timeout(String key, String relief) {
        return of(
                "responses time out",
                "for long polls and slow requests, raise the route's " + key + "; if the backends are overloaded, "
                        + relief);
    }

    private static Explanation of(String cause, String advice) {
        return new Explanation(cause, advice);
    }
}
