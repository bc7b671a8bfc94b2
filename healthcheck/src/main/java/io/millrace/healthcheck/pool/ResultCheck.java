package io.millrace.healthcheck.pool;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks that an ejection has helped. If the pool then serves a smaller share of its requests, the ejection is undone, and for a
 * while only a member that does worse than that is ejected.
 *
 * <p>Threading: the health loop. Limits: the counts of {@value #KEPT} seconds with traffic.
 */
@NullMarked
final class ResultCheck {
    private static final int KEPT = 30;
    private static final int MIN_REQUESTS = 20;
    private static final double TOLERANCE = 0.03;
    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long FIRST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long LONGEST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(16);
    private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(2);

    private static final Counts[] NOT_COUNTED = {};

    private record Counts(long served, long ended) {
        static Counts of(Member member) {
            return new Counts(
                    member.plan().traffic().served(), member.plan().traffic().ended());
        }

        Counts since(Counts earlier) {
            return new Counts(served - earlier.served, ended - earlier.ended);
        }

        double share() {
            return ended == 0 ? 1 : (double) served / ended;
        }

        /** Whether its share is lower than chance explains. */
        boolean below(double other) {
            return ended > 0
                    && share() < other - TOLERANCE - 3 * Math.sqrt(Math.max(0.05, other * (1 - other)) / ended);
        }
    }

    /** Oldest first, and since the last move of traffic. */
    private final List<Counts> history = new ArrayList<>();

    private final Map<Member, Counts> atUndo = new HashMap<>();
    private List<Member> members = List.of();
    private final BitSet blamed = new BitSet();

    /** Empty from a new plan until the next check, which begins the history. */
    private Counts[] counted = NOT_COUNTED;

    private long served;
    private long ended;
    private long countedNanos;
    private long movedNanos;
    private long undoneNanos;
    private long waitNanos = FIRST_WAIT_NANOS;
    private boolean watching;
    private boolean demotionUndone;
    private double usualShare = 1;
    private double shareWhileEjected;

    ResultCheck(long nowNanos) {
        countedNanos = nowNanos;
        undoneNanos = nowNanos - MEMORY_NANOS;
    }

    void onMembers(Members next) {
        members = next.all();
        counted = NOT_COUNTED;
        history.clear();
        atUndo.keySet().removeIf(member -> !next.has(member));
    }

    boolean due(long nowNanos) {
        return members.size() > 1 && nowNanos - countedNanos >= STEP_NANOS;
    }

    /**
     * Returns why the ejections and their hold-down are to be undone; null if they stay.
     *
     * @param shed the requests so far that have reached no member
     * @param ownShare the most that an ejected member would serve of its requests; negative for the other members
     */
    @Nullable
    String check(long shed, ToDoubleFunction<Member> ownShare, boolean failingBack, long nowNanos) {
        countedNanos = nowNanos;
        if (!watching && nowNanos - undoneNanos >= MEMORY_NANOS) {
            atUndo.clear();
            demotionUndone = false;
        }
        if (counted.length == 0) {
            counted = members.stream().map(Counts::of).toArray(Counts[]::new);
        }
        double ownShares = 0;
        int ejected = 0;
        for (int i = 0; i < members.size(); i++) {
            double own = ownShare.applyAsDouble(members.get(i));
            Counts added = Counts.of(members.get(i)).since(counted[i]);
            counted[i] = new Counts(counted[i].served + added.served, counted[i].ended + added.ended);
            served += added.served;
            // What an ejected member loses was sent before the move, or had nowhere else to go.
            blamed.set(i, own >= 0 || (watching && blamed.get(i)));
            ended += blamed.get(i) ? added.served : added.ended;
            ownShares += Math.max(0, own);
            ejected += own < 0 ? 0 : 1;
        }
        if (ejected > 0 && !watching) {
            begin(nowNanos);
        }
        watching = ejected > 0 || (watching && failingBack);
        Counts now = new Counts(served, ended + shed);
        if (history.isEmpty() || !history.get(history.size() - 1).equals(now)) {
            history.add(now);
            history.subList(0, Math.max(0, history.size() - KEPT)).clear();
        }
        double expected = Math.min(usualShare, ejected == 0 ? 1 : ownShares / ejected);
        for (int i = history.size() - 3; watching && i >= 1 && nowNanos - movedNanos >= waitNanos; i--) {
            Counts recent = now.since(history.get(i));
            if (recent.ended >= MIN_REQUESTS && recent.below(expected)) {
                return undo(recent.share(), expected, nowNanos);
            } else if (recent.ended >= 5 * MIN_REQUESTS) {
                break;
            }
        }
        return null;
    }

    private void begin(long nowNanos) {
        if (nowNanos - undoneNanos >= MEMORY_NANOS) {
            waitNanos = FIRST_WAIT_NANOS;
            // The newer half has the trouble in it.
            usualShare = history.isEmpty()
                    ? 1
                    : history.get(history.size() / 2).since(history.get(0)).share();
        }
        history.clear();
        movedNanos = nowNanos;
    }

    private String undo(double share, double expected, long nowNanos) {
        watching = false;
        demotionUndone |= members.stream().anyMatch(Member::slow);
        undoneNanos = nowNanos;
        shareWhileEjected = share;
        waitNanos = Math.min(2 * waitNanos, LONGEST_WAIT_NANOS);
        members.forEach(member -> atUndo.put(member, Counts.of(member)));
        return "the pool served " + Math.round(100 * expected) + " % of its requests before the ejection, and "
                + Math.round(100 * share) + " % after it";
    }

    /** The share that a member has served since an undo. Before one, error responses may have been chance. */
    double shareSinceUndo(Member member, long nowNanos) {
        Counts then = atUndo.get(member);
        return then == null
                ? member.plan().traffic().unresponsive(nowNanos) ? 0 : 1
                : Counts.of(member).since(then).share();
    }

    /** As {@link #spares}, if a demotion was undone. One endpoint's ejection says nothing about moving its zone. */
    boolean sparesFromDemotion(Member member, long nowNanos) {
        return demotionUndone && spares(member, nowNanos);
    }

    /** Whether a member has done no worse since an undone ejection than the pool did during it, or still works off a queue. */
    boolean spares(Member member, long nowNanos) {
        Counts then = atUndo.get(member);
        if (then == null || nowNanos - undoneNanos >= MEMORY_NANOS) {
            return false;
        }
        Counts own = Counts.of(member).since(then);
        return !own.below(shareWhileEjected)
                && (own.served > 0
                        || own.ended < MIN_REQUESTS
                        || member.plan().traffic().inFlight() > MIN_REQUESTS);
    }
}
