package io.millrace.healthcheck.outlier;

import org.jspecify.annotations.NullMarked;

/**
 * An ejection that another detector can continue.
 *
 * @param member empty if the whole zone is ejected
 * @param reason the evidence, as events show it
 * @param path identifies the path on which the requests failed
 * @param times how often it was ejected lately, this time included
 */
@NullMarked
public record OngoingEjection(
        String member,
        String zone,
        Decision.Cause cause,
        String reason,
        int path,
        int times,
        long beganNanos,
        long lastingNanos) {

    static OngoingEjection of(String member, String zone, Suspicion evidence, Term term) {
        return new OngoingEjection(
                member,
                zone,
                evidence.cause(),
                evidence.words(),
                evidence.path(),
                term.times(),
                term.beganNanos(),
                term.lastingNanos());
    }

    Suspicion evidence() {
        return new Suspicion(cause, 0, beganNanos, reason, path);
    }
}
