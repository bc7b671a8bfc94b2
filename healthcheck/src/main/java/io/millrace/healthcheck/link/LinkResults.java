package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.Instants;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.netty.util.NetUtil;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The recent results of one check over one link, with the instants needed to compare them with those of other links.
 * Time: monotonic nanoseconds, passed in.
 */
@NullMarked
final class LinkResults {

    /** A probe is overdue after this many of its usual round trips, and no sooner than one fast interval. */
    private static final int PATIENCE_ROUND_TRIPS = 3;

    private final Check check;
    private Health health = Health.UNKNOWN;
    private @Nullable ProbeResult last;
    private long lastStartNanos;
    private boolean attempted;
    private long roundTripNanos;

    /** The end of the first probe in the current run of passes. */
    private long passingSinceNanos;

    /** The start of the failed probe that is compared with other links. */
    private long failedAtNanos;

    private boolean waiting;
    private long waitingSinceNanos;
    private boolean overdue;

    /** The start of the probe over another link that made this one overdue. */
    private long overdueSinceNanos;

    private boolean silent;
    private boolean blamed;
    private int drillFailures;

    LinkResults(Check check) {
        this.check = check;
    }

    Check check() {
        return check;
    }

    String link() {
        return Objects.requireNonNull(check.target().egress()).link();
    }

    Health health() {
        return health;
    }

    void health(Health next) {
        health = next;
        blamed &= next == Health.DOWN;
    }

    SavedLinks.OfPath save() {
        return new SavedLinks.OfPath(link(), target(), health, blamed);
    }

    void restore(SavedLinks.OfPath saved) {
        health = saved.health();
        blamed = saved.blamed();
    }

    String target() {
        return NetUtil.toSocketAddressString(check.target().address());
    }

    boolean alive() {
        return health == Health.UP || health == Health.DEGRADED;
    }

    boolean passing() {
        return last != null && last.outcome() != ProbeResult.Outcome.FAIL;
    }

    boolean failing() {
        return last != null && last.outcome() == ProbeResult.Outcome.FAIL;
    }

    /** Whether its last probe failed, or is overdue while another link answers. */
    boolean suspect() {
        return failing() || overdue;
    }

    /** Whether it has answered none of {@code fall} probes, while the target has passed twice over another link. */
    boolean silent() {
        return silent;
    }

    boolean working() {
        return alive() && passing() && !overdue;
    }

    /** Whether the target answers over this link, if only with a refusal or an error. */
    boolean answers() {
        return last != null && (alive() || !last.unanswered() || last.reason() == ProbeResult.Reason.REFUSED);
    }

    /** Whether it is DOWN although the target was shown to answer over another link at the same time. */
    boolean blamed() {
        return blamed;
    }

    /** Whether any probe has ended, even an inconclusive one. */
    boolean attempted() {
        return attempted;
    }

    /** The last result that was not inconclusive. */
    @Nullable
    ProbeResult last() {
        return last;
    }

    boolean failedSince(long nanos) {
        return failing() && lastStartNanos - nanos >= 0;
    }

    /** Notes the start of a probe. Returns whether an earlier one is still unanswered. */
    boolean started(long nowNanos) {
        if (waiting) {
            return true;
        }
        waiting = true;
        waitingSinceNanos = nowNanos;
        return false;
    }

    /** Notes a result. Like a verdict, it ignores one that a probe that started later has already overtaken. */
    void ended(ProbeResult result, long startedNanos, long nowNanos) {
        attempted = true;
        waiting = false;
        overdue = false;
        if (result.outcome() == ProbeResult.Outcome.INCONCLUSIVE) {
            return;
        }
        boolean failed = result.outcome() == ProbeResult.Outcome.FAIL;
        if (last != null && failed != failing() && startedNanos - lastStartNanos < 0) {
            return;
        }
        if (failed && !failing()) {
            failedAtNanos = startedNanos;
        } else if (!failed) {
            silent = false;
            passingSinceNanos = passing() ? passingSinceNanos : nowNanos;
            roundTripNanos = nowNanos - startedNanos;
        }
        lastStartNanos = last == null ? startedNanos : Instants.later(lastStartNanos, startedNanos);
        last = result;
    }

    /*
     * A link is to blame only if the target passed over another link both before and after a failed probe. A target
     * that dies or returns is noticed over one link first, but never gives this pattern.
     */
    void compareWith(LinkResults other) {
        if (!other.passing() || other.overdue) {
            return;
        }
        if (waiting) {
            noteWaiting(other.lastStartNanos);
        }
        if (failing()) {
            if (failedAtNanos - other.passingSinceNanos < 0) {
                failedAtNanos = lastStartNanos;
            }
            blamed |= health == Health.DOWN
                    && failedAtNanos - other.passingSinceNanos >= 0
                    && other.lastStartNanos - failedAtNanos > 0
                    && !other.waitsSince(lastStartNanos);
        }
    }

    /** A probe over another link, started at {@code passedNanos}, has passed while this link's are unanswered. */
    private void noteWaiting(long passedNanos) {
        long fastNanos = check.timing().fastInterval().toNanos();
        long waitedNanos = passedNanos - waitingSinceNanos;
        if (overdue) {
            silent |= passedNanos - overdueSinceNanos >= fastNanos / 2
                    && waitedNanos >= (check.timing().fall() - 1) * fastNanos;
        } else if (waitedNanos >= Math.max(fastNanos, PATIENCE_ROUND_TRIPS * roundTripNanos)) {
            overdue = true;
            overdueSinceNanos = passedNanos;
        }
    }

    /** Whether a probe that started no later than {@code nanos} is still unanswered. */
    private boolean waitsSince(long nanos) {
        return waiting && nanos - waitingSinceNanos >= 0;
    }

    /** Counts one probe as failed by a drill. */
    void failForDrill() {
        drillFailures = Math.min(drillFailures + 1, check.timing().fall());
    }

    /** Whether a drill has failed enough probes for a verdict. */
    boolean drilled() {
        return drillFailures >= check.timing().fall();
    }

    void endDrill() {
        drillFailures = 0;
    }

    /** Everything that decisions read, to detect a change without allocating. */
    int summary() {
        return (silent ? 128 : 0)
                | (alive() ? 64 : 0)
                | (health == Health.DOWN ? 32 : 0)
                | (passing() ? 16 : 0)
                | (suspect() ? 8 : 0)
                | (blamed ? 4 : 0)
                | (drilled() ? 2 : 0)
                | (answers() ? 1 : 0);
    }
}
