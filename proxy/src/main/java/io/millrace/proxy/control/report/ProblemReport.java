package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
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
        ProblemAction action) {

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
        return new ProblemReport(id, severity, text, this.pool, new ProblemAction(kind, pool, zone, name));
    }
}
