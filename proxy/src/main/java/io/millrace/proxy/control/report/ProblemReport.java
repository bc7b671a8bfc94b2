package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Something that an operator has to know now. */
@NullMarked
public record ProblemReport(
        @JsonPropertyDescription("Stays the same while the problem lasts, although its text may change")
        String id,

        Severity severity,
        String text,

        @JsonPropertyDescription("The pool that it concerns; may be missing") @Nullable
        String pool,

        @JsonPropertyDescription("What is usually done about it; may be missing") @Nullable
        ProblemAction action,

        @JsonIgnore Relations relations) {

    /**
     * The place of a problem in the {@link Summary}.
     *
     * @param impact its severity there, where critical means that clients go unserved
     * @param follows the likeliest cause first
     */
    public record Relations(Severity impact, List<Topic> explains, List<Topic> follows) {}

    /** By default a critical problem costs clients, and that of a pool follows from the pool's outage. */
    public ProblemReport {
        if (relations == null) {
            relations = new Relations(
                    Objects.requireNonNullElse(severity, Severity.WARNING),
                    List.of(),
                    pool == null
                            ? List.of()
                            : List.of(Topic.Kind.POOL_LOST.of(pool), Topic.Kind.CLIENTS_LOST.of(pool)));
        }
    }

    @SuppressWarnings("NullAway") // As when it is read from JSON.
    public ProblemReport(
            String id, Severity severity, String text, @Nullable String pool, @Nullable ProblemAction action) {
        this(id, severity, text, pool, action, null);
    }

    /** Worst first. */
    public enum Severity {
        /** Clients suffer, or something is down. */
        CRITICAL,
        /** The service continues with less than it should have. */
        WARNING,
        /** The fault is over, and the traffic has not returned yet. */
        RECOVERING,
        /** An operator or the configuration wants it so. */
        MANUAL
    }

    /** A change that the console offers, and its target. */
    public record ProblemAction(
            @JsonPropertyDescription("drain, restore, failback, restore-link or restore-gtm")
            String kind,

            @JsonPropertyDescription("Missing for a zone in all pools, a link or the traffic manager") @Nullable
            String pool,

            @JsonPropertyDescription("Missing unless the target is a zone or an endpoint") @Nullable
            String zone,

            @JsonPropertyDescription("The endpoint, the link or the traffic manager's target; else missing") @Nullable
            String name) {}

    public static ProblemReport of(String id, Severity severity, String text) {
        return new ProblemReport(id, severity, text, null, null);
    }

    /** A problem whose text does not change. */
    public static ProblemReport of(Severity severity, String text) {
        return of(text, severity, text);
    }

    public ProblemReport offering(String kind, @Nullable String pool, @Nullable String zone, @Nullable String name) {
        return new ProblemReport(id, severity, text, this.pool, new ProblemAction(kind, pool, zone, name), relations);
    }

    /** Marks a fault that by itself leaves no client unserved. */
    public ProblemReport survivable() {
        return severity == Severity.CRITICAL ? withImpact(Severity.WARNING) : this;
    }

    public ProblemReport explaining(List<Topic> topics) {
        return with(new Relations(relations.impact(), topics, relations.follows()));
    }

    public ProblemReport following(List<Topic> topics) {
        return with(new Relations(relations.impact(), relations.explains(), topics));
    }

    ProblemReport withImpact(Severity impact) {
        return with(new Relations(impact, relations.explains(), relations.follows()));
    }

    ProblemReport with(Relations other) {
        return new ProblemReport(id, severity, text, pool, action, other);
    }
}
