package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.TierEvent.Signal;
import io.millrace.healthcheck.tier.TierSelection;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Detects an outage that health checks do not see: since an ejection, no request succeeded, and all members that took
 * over have failed too. The ejected members then keep their sticky clients, and the next success undoes the failover.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class FutileEjections {
    private long ejected;

    /** The members at the last ejection; empty once a client was served. The counts below are of that time. */
    private List<Member> watched = List.of();

    private long[] failures = {};
    private long successes;
    private List<FailbackProgress> failbacks = List.of();

    /** Whether the last ejection was futile. Each new one lets sticky clients try the other members again. */
    private boolean futile;

    private boolean outage;

    /** Call it before each selection. */
    void onDecision(List<Member> members, boolean anyEjected, TierSelection shares, long nowNanos) {
        long before = ejected;
        ejected =
                anyEjected ? members.stream().filter(FutileEjections::isEjected).count() : 0;
        if (ejected > before) {
            if (!watching()) {
                watched = members;
                successes = LastResortSelection.successes(watched);
                failbacks = shares.progress(nowNanos);
            }
            failures = watched.stream().mapToLong(FutileEjections::failures).toArray();
            futile = false;
        } else if (ejected == 0 && !outage) {
            stop();
        }
    }

    private static boolean isEjected(Member member) {
        return member.judged() != Ejection.NONE && !member.slow() && LastResortSelection.passes(member);
    }

    private static long failures(Member member) {
        return member.plan().traffic().gatewayFailures();
    }

    boolean outage() {
        return outage;
    }

    boolean watching() {
        return !watched.isEmpty();
    }

    /** Reads the counters, and returns whether a decision is needed. */
    boolean tick(Selection selection) {
        if (served()) {
            if (!outage) {
                stop();
            }
            return outage;
        }
        if (futile || !watching()) {
            return false;
        }
        futile = watched.stream()
                .filter(member -> member.availability() == Availability.AVAILABLE
                        && selection.share(member.plan().tier()) > 0)
                .allMatch(member -> failures(member) > failures[member.index()]);
        outage |= futile;
        return futile;
    }

    private boolean served() {
        return watching() && LastResortSelection.successes(watched) > successes;
    }

    /** If the outage is over, gives the tiers the shares that they had before it, and returns true. */
    boolean tryUndo(TierSelection shares, long nowNanos) {
        if (!outage || !served()) {
            return false;
        }
        shares.on(Signal.OUTAGE_ENDED, nowNanos);
        shares.on(Signal.SKIP_HOLD_DOWN, nowNanos);
        shares.resume(failbacks, nowNanos);
        stop();
        return true;
    }

    void addKeepers(BitSet keepers) {
        if (futile) {
            watched.stream()
                    .filter(member -> isEjected(member) && !member.foreign())
                    .forEach(member -> keepers.set(member.index()));
        }
    }

    /** Stops watching unless a new plan has the same members. */
    void onMembers(List<Member> members) {
        if (!members.equals(watched)) {
            stop();
        }
    }

    void stop() {
        watched = List.of();
        futile = false;
        outage = false;
    }
}
