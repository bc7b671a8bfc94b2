package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.Role;
import java.util.List;

/** A pool. */
public record PoolReport(
        String name,
        Balance balance,

        @JsonPropertyDescription("How the serving endpoints were selected")
        Mode mode,

        @JsonPropertyDescription("Whether a recovered tier is waiting for some or all of its traffic")
        boolean heldBack,

        @JsonPropertyDescription("Whether POST .../failback would let traffic return now")
        boolean mayFailBack,

        List<TierReport> tiers,
        List<ZoneReport> zones,

        @JsonPropertyDescription("Requests and connections that no endpoint could serve")
        long unavailable,

        @JsonPropertyDescription("Requests and connections that failed, were abandoned or were shed")
        Long unserved,

        @JsonPropertyDescription("Failed connects after which another endpoint was tried")
        long connectFailovers,

        @JsonPropertyDescription("Requests retried") long replays,

        @JsonPropertyDescription("Missing if there was no response in the last minute")
        LatencyReport latency,

        @JsonPropertyDescription(
                "Share of the traffic that failed in the last seconds, in percent. It is measured between reports,"
                        + " so it is missing without traffic since another report of the last minute")
        Double failedPercent,

        @JsonPropertyDescription("What clients got in the last 10 s")
        OutcomeReport recent) {

    /** Those of all zones. */
    public List<EndpointReport> endpoints() {
        return zones.stream().flatMap(zone -> zone.endpoints().stream()).toList();
    }

    /** How many endpoints take new traffic, of how many. */
    public String availability() {
        return zones.stream().mapToInt(ZoneReport::available).sum() + " of "
                + endpoints().size();
    }

    /** Zones of one failover priority. */
    public record TierReport(
            @JsonPropertyDescription("Failover priority; 0 is first")
            int tier,

            @JsonPropertyDescription("Share of new traffic, in percent")
            double share,

            @JsonPropertyDescription("How often an endpoint of this tier was chosen")
            long picks) {}

    /** A zone of a pool. */
    public record ZoneReport(
            String name,
            Role role,
            int tier,

            @JsonPropertyDescription("Endpoints that take new traffic")
            int available,

            List<EndpointReport> endpoints) {}
}
