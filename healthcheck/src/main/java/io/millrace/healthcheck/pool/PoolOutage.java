package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.VerdictChange;
import io.millrace.healthcheck.verdict.CheckTiming;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Follows an outage of a whole pool, so that members that recover together return in one decision. Otherwise the first
 * to pass its check would take the clients of all others.
 *
 * <p>The first pass starts a round in which all DOWN members are checked at once. Their verdicts are held back until
 * each has recovered or failed again.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class PoolOutage {
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Set<Member> awaited = new HashSet<>();
    private final Map<Member, VerdictChange> held = new LinkedHashMap<>();
    private boolean ongoing;
    private long roundNanos;
    private long releaseNanos;

    /** Call it before each decision. Returns whether an outage has just ended. */
    boolean update(List<Member> members) {
        if (members.stream().anyMatch(PoolOutage::works)) {
            boolean ended = ongoing;
            ongoing = false;
            awaited.clear();
            return ended;
        }
        List<Member> open =
                members.stream().filter(member -> member.plan().open()).toList();
        ongoing = open.size() > 1 && open.stream().noneMatch(member -> member.health() == Health.UNKNOWN);
        return false;
    }

    private static boolean works(Member member) {
        return member.plan().open()
                && (member.health() == Health.UP || member.health() == Health.DEGRADED)
                && !member.watch().pending()
                && member.plan().passOver().inUse();
    }

    void onResult(Member member, boolean passed, long startedNanos, List<Member> members, Consumer<Check> hurry) {
        if (!ongoing || !mayRecover(member) || held.containsKey(member)) {
            return;
        }
        if (!passed) {
            if (startedNanos - roundNanos >= 0) {
                awaited.remove(member);
            }
            return;
        }
        if (awaited.isEmpty() && held.isEmpty()) {
            roundNanos = startedNanos;
            members.stream().filter(PoolOutage::mayRecover).forEach(other -> {
                awaited.add(other);
                hurry.accept(other.plan().check());
            });
        }
        awaited.add(member);
    }

    private static boolean mayRecover(Member member) {
        return member.health() == Health.DOWN
                && member.plan().open()
                && member.plan().check() != null;
    }

    /** Returns whether the verdict waits for {@link #release}. */
    boolean tryHold(Member member, VerdictChange change, long nowNanos) {
        if (!awaited.remove(member) && !held.containsKey(member)) {
            return false;
        }
        if (held.isEmpty()) {
            // A probe that was under way, or has just run, delays a member's turn by this much.
            CheckTiming timing = change.check().timing();
            long lagNanos = timing.timeout().plus(timing.fastInterval()).toNanos();
            releaseNanos = nowNanos + Math.min(lagNanos, MAX_WAIT_NANOS);
        }
        held.put(member, change);
        return true;
    }

    boolean ongoing() {
        return ongoing;
    }

    boolean holdsVerdicts() {
        return !held.isEmpty();
    }

    boolean holdsVerdictOf(Member member) {
        return held.containsKey(member);
    }

    /** A round continues only with the same members and checks: a new member would overtake the held verdicts. */
    boolean continuesWith(PoolPlan before, PoolPlan next) {
        return ongoing && checksOfOpenMembers(before).equals(checksOfOpenMembers(next));
    }

    private static Map<String, Check> checksOfOpenMembers(PoolPlan plan) {
        Map<String, Check> checks = new HashMap<>();
        plan.members().stream().filter(MemberPlan::open).forEach(member -> checks.put(member.name(), member.check()));
        return checks;
    }

    boolean releaseDue(long nowNanos) {
        return holdsVerdicts() && (awaited.isEmpty() || nowNanos - releaseNanos >= 0);
    }

    /** Ends the round, and passes on its verdicts. */
    void release(BiConsumer<Member, VerdictChange> apply) {
        held.forEach(apply);
        held.clear();
        awaited.clear();
    }
}
