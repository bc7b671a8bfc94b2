package io.millrace.proxy.feature.capacity;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.value.Workload;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Where traffic goes now, where it would go after some losses, and the load that would follow. */
@NullMarked
public record Prediction(
        @JsonPropertyDescription("What is assumed to be lost")
        List<String> lost,

        @JsonPropertyDescription("Whether the rest would carry the load; unknown where capacity or demand is missing")
        Carried carried,

        @JsonPropertyDescription("Why the rest would not carry the load")
        List<Shortfall> findings,

        List<PoolShift> pools,
        List<PolicyShift> policies,

        @JsonPropertyDescription("The load of each address pool; its shares count all policies equally")
        List<Destination> addressPools,

        @JsonPropertyDescription("The links that would take over from lost ones, at the peak of this node")
        List<Destination> links) {

    /** Whether the survivors carry the load, from best to worst. */
    public enum Carried {
        YES,
        UNKNOWN,
        NO;

        Carried and(Carried other) {
            return compareTo(other) >= 0 ? this : other;
        }
    }

    /** One reason why the survivors would not carry the load. */
    public record Shortfall(
            Kind kind,

            @JsonPropertyDescription("The pool, zone, endpoint, policy or address pool")
            String subject,

            @JsonPropertyDescription("A sentence with the numbers")
            String message,

            @JsonPropertyDescription("Load divided by capacity; missing unless overloaded") @Nullable
            Double utilization) {
        /** What is wrong. */
        public enum Kind {
            /** Nothing works, or some traffic still goes to what is lost. */
            UNSERVED,
            OVERLOADED
        }
    }

    /** The shift of one pool's traffic. */
    public record PoolShift(
            String name,

            @JsonPropertyDescription("Whether it loses an endpoint")
            boolean affected,

            @JsonPropertyDescription("The peak of the last 24 hours; missing if there was no traffic") @Nullable
            Workload demand,

            List<Destination> zones) {}

    /** The shift of one DNS policy's answers. */
    public record PolicyShift(
            String service,
            String policy,
            int ttlSeconds,

            @JsonPropertyDescription("Whether it loses an address pool")
            boolean affected,

            @JsonPropertyDescription("normal, failover, held, pinned or all-down")
            String stateNow,

            String stateAfter,
            List<AnswerShare> addressPools) {}

    /** An address pool's share of a policy's clients, 0 to 1. */
    public record AnswerShare(String name, boolean lost, double shareNow, double shareAfter) {}

    /** A zone, endpoint or address pool that receives traffic. */
    public record Destination(
            String name,
            boolean lost,

            @JsonPropertyDescription("Share of the traffic, 0 to 1")
            double shareNow,

            double shareAfter,

            @JsonPropertyDescription("The factor by which its load would grow; missing if it is idle now") @Nullable
            Double growth,

            @JsonPropertyDescription("At peak demand; missing without demand") @Nullable
            Workload loadNow,

            @JsonPropertyDescription("The same after the loss; missing without demand") @Nullable
            Workload loadAfter,

            @JsonPropertyDescription("What remains of its capacity; missing if none is declared or learned") @Nullable
            Workload capacity,

            @JsonPropertyDescription("True if the capacity was learned at saturation, else missing") @Nullable
            Boolean capacityLearned,

            @JsonPropertyDescription("loadAfter divided by capacity, in the tightest measure") @Nullable
            Double utilization,

            @JsonPropertyDescription("Of a zone in a full prediction; missing otherwise") @Nullable
            List<Destination> endpoints) {}
}
