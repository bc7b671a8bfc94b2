package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;

/** An endpoint of a pool. */
public record EndpointReport(
        @JsonPropertyDescription("Address and port, as used in API paths")
        String name,

        String zone,

        @JsonPropertyDescription("Admin state") AdminState state,

        int weight,

        @JsonPropertyDescription("State in the configuration; missing unless an override or the agent changes it")
        AdminState configuredState,

        @JsonPropertyDescription("State in the configuration; missing unless an override changes it")
        Integer configuredWeight,

        @JsonPropertyDescription("Health check state") Health health,

        long healthForMillis,

        @JsonPropertyDescription("Ejection state, from live traffic")
        Ejection ejection,

        @JsonPropertyDescription("Missing unless the endpoint is ejected")
        String ejectedBecause,

        @JsonPropertyDescription("True if a drill has taken it out, else missing; health stays its real health")
        Boolean drilled,

        @JsonPropertyDescription("Availability, derived from state, health and ejection")
        Availability availability,

        @JsonPropertyDescription("Share of the pool's new traffic, in percent")
        double share,

        @JsonPropertyDescription("Percentage of its weight that slow start allows")
        int warmPercent,

        @JsonPropertyDescription("Active requests and connections")
        int inFlight,

        @JsonPropertyDescription("Requests and layer-4 connections since startup")
        long exchanges,

        @JsonPropertyDescription("Requests and connections that succeeded")
        long ok,

        @JsonPropertyDescription("Failed connects, resets, timeouts and 502 to 504 responses")
        long gatewayFailures,

        @JsonPropertyDescription("Other 5xx responses") long appFailures,

        @JsonPropertyDescription("Bytes sent since startup; for HTTP, bodies only")
        long sentBytes,

        @JsonPropertyDescription("Bytes received since startup; for HTTP, bodies only")
        long receivedBytes,

        @JsonPropertyDescription("Missing if there was no response in the last minute")
        LatencyReport latency,

        long connects,
        long connectFailures,

        @JsonPropertyDescription("Missing if the endpoint has no health check")
        ProbeReport probe,

        @JsonPropertyDescription("Missing if the endpoint has no agent check")
        AgentCheckReport agent,

        @JsonPropertyDescription("What clients got in the last 10 s; missing without traffic")
        OutcomeReport recent,

        @JsonPropertyDescription("True if it has left its pool, else missing; only state and inFlight count then")
        Boolean removed) {

    /** An endpoint that a reload or discovery has removed. */
    public static EndpointReport ofRemoved(String name, String zone, AdminState state, int inFlight) {
        return new EndpointReport(
                name,
                zone,
                state,
                0,
                null,
                null,
                Health.UNKNOWN,
                0,
                Ejection.NONE,
                null,
                null,
                Availability.CLOSED,
                0,
                0,
                inFlight,
                0,
                0,
                0,
                0,
                0,
                0,
                null,
                0,
                0,
                null,
                null,
                null,
                true);
    }

    public long failures() {
        return gatewayFailures + appFailures;
    }

    /** The latest probe of an endpoint. */
    public record ProbeReport(
            @JsonPropertyDescription("Missing before the first check")
            String result,

            double tookMillis,

            @JsonPropertyDescription("Consecutive results that contradict the current health state")
            int contrary) {}
}
