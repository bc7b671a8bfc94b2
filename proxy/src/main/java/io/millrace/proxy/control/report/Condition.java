package io.millrace.proxy.control.report;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.control.report.PoolReport.TierReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How an endpoint or a pool is, in a few words.
 *
 * @param severity null if all is well
 */
public record Condition(@Nullable Severity severity, String words) {

    /** This condition together with the problem that the clients have, if any. */
    public Condition with(@Nullable OutcomeReport recent) {
        if (recent == null || recent.problem() == null) {
            return this;
        }
        String shares = recent.shares();
        String problem = recent.problem() + (shares.isEmpty() ? "" : ": " + shares);
        return new Condition(
                severity == Severity.CRITICAL ? severity : recent.severity(),
                severity == null ? problem : words + "; " + problem);
    }

    public static Condition ofEndpoint(EndpointReport endpoint) {
        Condition own = withoutAgent(endpoint);
        AgentCheckReport agent = endpoint.agent();
        if (agent == null || agent.summary() == null) {
            return own;
        }
        // An endpoint that a dead agent has drained stays out until somebody acts.
        boolean warns = agent.failure() != null
                && (own.severity == null || (own.severity == Severity.MANUAL && agent.state() != AdminState.READY));
        return new Condition(warns ? Severity.WARNING : own.severity, own.words + "; " + agent.summary());
    }

    private static Condition withoutAgent(EndpointReport endpoint) {
        Health health = endpoint.health();
        if (Boolean.TRUE.equals(endpoint.removed())) {
            return new Condition(Severity.MANUAL, "removed from the pool");
        }
        if (endpoint.state() != AdminState.READY) {
            return new Condition(Severity.MANUAL, Words.word(endpoint.state()));
        }
        if (endpoint.weight() == 0) {
            return new Condition(Severity.MANUAL, "weight 0");
        }
        if (endpoint.ejection() != Ejection.NONE) {
            return new Condition(
                    Severity.CRITICAL,
                    "ejected: " + Objects.requireNonNullElse(endpoint.ejectedBecause(), "it fails its clients"));
        }
        if (Boolean.TRUE.equals(endpoint.drilled()) && health != Health.DOWN) {
            return new Condition(Severity.MANUAL, "down by a drill");
        }
        return ofHealth(endpoint);
    }

    /** By its health checks alone. */
    static Condition ofHealth(EndpointReport endpoint) {
        Health health = endpoint.health();
        String since = " for " + Words.lasting(endpoint.healthForMillis());
        if (health == null) {
            return new Condition(Severity.WARNING, Words.word(health) + since);
        }
        return switch (health) {
            case UP -> new Condition(null, "up");
            case DOWN -> new Condition(Severity.CRITICAL, "down" + since + probe(endpoint.probe()));
            case UNKNOWN -> new Condition(Severity.WARNING, "not probed yet");
            case DEGRADED -> new Condition(Severity.WARNING, "degraded" + since);
        };
    }

    private static String probe(EndpointReport.ProbeReport probeOrNull) {
        return probeOrNull == null || probeOrNull.result() == null ? "" : ": " + probeOrNull.result();
    }

    public static Condition ofPool(PoolReport pool) {
        return switch (Objects.requireNonNullElse(pool.mode(), Mode.NORMAL)) {
            case NONE -> new Condition(Severity.CRITICAL, "no endpoint can serve");
            case PANIC -> new Condition(Severity.CRITICAL, "panic: failing endpoints get traffic");
            case RESERVE -> new Condition(Severity.WARNING, "only unchecked or degraded endpoints");
            case NORMAL -> onBackups(pool);
        };
    }

    private static Condition onBackups(PoolReport pool) {
        double share = 0;
        for (TierReport tier : pool.tiers()) {
            share += tier.tier() > 0 ? tier.share() : 0;
        }
        if (share == 0) {
            OutcomeReport recent = OutcomeReport.orNone(pool.recent());
            return new Condition(null, recent.manyUnserved() ? recent.shares() : "fine");
        }
        return new Condition(
                Severity.WARNING,
                Percent.coarse(share) + " on backups" + (pool.mayFailBack() ? ", may fail back" : ""));
    }
}
