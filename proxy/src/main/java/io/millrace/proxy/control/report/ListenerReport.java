package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import java.util.List;

/** A listener. */
public record ListenerReport(
        String name,
        Protocol protocol,
        List<String> addresses,

        @JsonPropertyDescription("Empty with omit=routes") List<RouteReport> routes,

        @JsonPropertyDescription("Open connections or UDP flows")
        int open,

        @JsonPropertyDescription("Those of them that the kernel forwards; missing for a listener that only relays")
        Integer forwarded,

        @JsonPropertyDescription("Connections or UDP flows since startup")
        long accepted,

        @JsonPropertyDescription("Connections rejected at a limit")
        long refused,

        @JsonPropertyDescription("Whether new clients wait at a connection limit")
        boolean paused,

        @JsonPropertyDescription("HTTP requests since startup")
        long exchanges,

        @JsonPropertyDescription("Requests that did not end with a backend response")
        long failures,

        @JsonPropertyDescription("Requests and connections that failed, were abandoned or were shed")
        Long unserved,

        @JsonPropertyDescription("Missing if there was no response in the last minute")
        LatencyReport latency,

        @JsonPropertyDescription("Why the QUIC library cannot be loaded; missing if it can, or if http3 is off")
        String http3Problem,

        @JsonPropertyDescription("What clients got in the last 10 s")
        OutcomeReport recent) {

    ListenerReport withoutRoutes() {
        return new ListenerReport(
                name,
                protocol,
                addresses,
                List.of(),
                open,
                forwarded,
                accepted,
                refused,
                paused,
                exchanges,
                failures,
                unserved,
                latency,
                http3Problem,
                recent);
    }

    /** The text of the problem of a paused listener, which is also its ID. */
    public static String pausedProblem(String listener) {
        return "listener " + listener + ": new clients wait at the connection limit";
    }

    /** Where traffic goes. */
    public record RouteReport(
            @JsonPropertyDescription("Exact or *.suffix; missing for any")
            String host,

            @JsonPropertyDescription("/x is a prefix, =/x exact; missing for any")
            String path,

            @JsonPropertyDescription("The first of pools; empty if the route responds by itself")
            String pool,

            @JsonPropertyDescription("Missing for a route without a name")
            String name,

            @JsonPropertyDescription("pool, split, redirect, respond or static")
            String action,

            List<String> pools) {

        public static RouteReport of(RouteConfig route) {
            List<String> pools = route.action().pools();
            String described = route.action().describe();
            String action = described.substring(0, described.indexOf(':'));
            return new RouteReport(
                    route.host(), route.path(), pools.isEmpty() ? "" : pools.get(0), route.name(), action, pools);
        }
    }
}
