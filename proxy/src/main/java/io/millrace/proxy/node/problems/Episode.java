package io.millrace.proxy.node.problems;

import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Decides from one sample a second whether the clients of a place go unserved. Threading: one thread. */
@NullMarked
final class Episode {

    private static final int MAX_SECONDS = 15;

    /** Longer than an ordinary failover or burst. */
    private static final int MIN_SECONDS = 6;

    private static final int MIN_CLIENTS = 3;
    private static final int QUIET_SECONDS = 5;

    /** Fewer unserved clients are chance, unless they are at least one in as many. */
    private static final int MANY = 10;

    /** Some clients always leave early. */
    private static final double MIN_ABANDONED_SHARE = 0.05;

    private final Scope scope;
    private final double minShare;

    /** Empty, or begins with a bad second. Immutable while it is empty, because each route has three episodes. */
    private List<OutcomeSnapshot> seconds = List.of();

    private OutcomeSnapshot sum = OutcomeSnapshot.NONE;
    private boolean active;
    private int quietSeconds;
    private long quietClients;

    Episode(Scope scope, double minShare) {
        this.scope = scope;
        this.minShare = minShare;
    }

    void add(OutcomeSnapshot second) {
        boolean bad = isBad(second);
        if (!bad && seconds.isEmpty()) {
            return;
        }
        if (seconds.isEmpty()) {
            seconds = new ArrayList<>();
        }
        seconds.addLast(second);
        sum = sum.plus(second);
        while (seconds.size() > MAX_SECONDS || (!seconds.isEmpty() && !isBad(seconds.getFirst()))) {
            sum = sum.minus(seconds.removeFirst());
        }
        quietSeconds = bad ? 0 : quietSeconds + 1;
        quietClients = bad ? 0 : quietClients + second.total();
        if (seconds.isEmpty() || quietSeconds > Place.RECENT_SECONDS || (active && share() < threshold() / 2)) {
            end();
        } else if (bad) {
            active |= lasts();
        } else if (quietClients * share() >= MIN_CLIENTS) {
            // Several of these clients would have failed if the fault were still there.
            endIfQuiet();
        }
    }

    private boolean isBad(OutcomeSnapshot second) {
        long count = second.counts().isEmpty() ? 0 : scope.count(second);
        return count > 0 && count >= minShare / 2 * second.total();
    }

    private boolean lasts() {
        long count = scope.count(sum);
        return seconds.size() >= MIN_SECONDS
                && count >= MIN_CLIENTS
                && (count == sum.total() || seconds.stream().filter(this::isBad).count() >= MIN_CLIENTS)
                && share() >= threshold()
                && (count >= MANY || count * MANY >= sum.total());
    }

    private double threshold() {
        return cause().outcome() == Outcome.ABANDONED ? Math.max(minShare, MIN_ABANDONED_SHARE) : minShare;
    }

    private double share() {
        return (double) scope.count(sum) / (double) sum.total();
    }

    void endIfQuiet() {
        if (quietSeconds >= QUIET_SECONDS) {
            end();
        }
    }

    void end() {
        seconds = List.of();
        sum = OutcomeSnapshot.NONE;
        active = false;
    }

    /** Whether a second without clients would change nothing. */
    boolean atRest() {
        return seconds.isEmpty();
    }

    boolean active() {
        return active;
    }

    /** The main cause of an active episode. What the cache covers comes last, unless clients notice next to nothing. */
    Cause cause() {
        return sum.counts().keySet().stream()
                .filter(cause -> Scope.of(cause) == scope)
                .max(Comparator.<Cause>comparingDouble(cause ->
                                cause.equals(Cause.STALE) ? MIN_CLIENTS + sum.count(cause) / 100.0 : sum.count(cause))
                        .thenComparing(Cause::word))
                .orElseThrow();
    }

    /** The share of all clients that went unserved, or that the cache covered if that is the main cause. */
    String percent() {
        long covered = scope == Scope.POOL ? sum.count(Cause.STALE) : 0;
        long count = cause().equals(Cause.STALE) ? covered : scope.count(sum) - covered;
        return Percent.coarse(100.0 * count / sum.total());
    }
}
