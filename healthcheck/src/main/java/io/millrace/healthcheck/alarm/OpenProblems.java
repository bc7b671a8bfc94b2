package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The problems that transitions have reported and that still last.
 *
 * <p>Why: the status of the pools decides when a problem is over, because many end without a recovery event: an
 * endpoint is removed or put into maintenance, or a failback is interrupted.
 * <br>Threading: any thread. Limits: {@value #MAX_ENDPOINT_PROBLEMS} problems, and as many again for those of whole
 * zones, tiers and pools; further ones are not recorded.
 */
@NullMarked
final class OpenProblems {

    static final int MAX_ENDPOINT_PROBLEMS = 1000;

    /** What identifies a problem. */
    record Problem(Kind kind, String pool, String subject) {}

    private final Supplier<List<PoolStatus>> status;
    private final Map<Problem, Transition> open = new LinkedHashMap<>();
    private volatile Predicate<Transition> openElsewhere = event -> false;

    OpenProblems(Supplier<List<PoolStatus>> status) {
        this.status = status;
    }

    void track(Predicate<Transition> isOpen) {
        openElsewhere = isOpen;
    }

    synchronized void record(Transition event) {
        Kind kind = event.kind();
        Problem key = new Problem(kind, event.pool(), event.subject());
        int limit = kind.ofManyEndpoints() ? 2 * MAX_ENDPOINT_PROBLEMS : MAX_ENDPOINT_PROBLEMS;
        if (kind == Kind.NAME_BACK) {
            open.remove(new Problem(Kind.NAME_LOST, event.pool(), event.subject()));
        } else if (kind.trouble() && (open.size() < limit || open.containsKey(key))) {
            open.put(key, event);
        }
    }

    synchronized boolean isEmpty() {
        return open.isEmpty();
    }

    /** Whether the problem that {@code event} reports is in the table. */
    synchronized boolean contains(Transition event) {
        return open.containsKey(new Problem(event.kind(), event.pool(), event.subject()));
    }

    /** Ends the problems of host names that are no longer used. {@code used} takes a pool and a host name. */
    synchronized void retainHostNames(BiPredicate<String, String> used) {
        open.keySet().removeIf(key -> key.kind() == Kind.NAME_LOST && !used.test(key.pool(), key.subject()));
    }

    /** Removes the problems that are over and returns the rest. Waits for the status, so not for the health thread. */
    Map<Problem, Transition> refresh() {
        Map<Problem, Transition> known = snapshot();
        if (known.isEmpty()) {
            return known;
        }
        Set<Problem> present = new HashSet<>();
        status.get().forEach(pool -> addProblems(pool, present));
        known.forEach((key, event) -> {
            if (openElsewhere.test(event)) {
                present.add(key);
            }
        });
        synchronized (this) {
            // A problem that was reported again after the snapshot has another transition, and stays.
            known.forEach((key, event) -> {
                if (key.kind() != Kind.NAME_LOST && !present.contains(key)) {
                    open.remove(key, event);
                }
            });
            return snapshot();
        }
    }

    private synchronized Map<Problem, Transition> snapshot() {
        return new LinkedHashMap<>(open);
    }

    private static void addProblems(PoolStatus pool, Set<Problem> problems) {
        String name = pool.name();
        Selection selection = pool.selection();
        boolean outage = selection.mode() == Mode.PANIC || selection.mode() == Mode.NONE;
        if (outage) {
            problems.add(
                    new Problem(selection.mode() == Mode.PANIC ? Kind.PANIC_ENTERED : Kind.POOL_EMPTY, name, name));
        }
        // A failover lasts while a tier of lower priority takes traffic.
        boolean spills = outage;
        for (int tier = selection.parts().size() - 1; tier >= 0; tier--) {
            if (spills) {
                problems.add(new Problem(Kind.FAILOVER, name, "tier " + tier));
            }
            spills |= selection.parts().get(tier) > 0;
        }
        for (MemberStatus member : pool.members()) {
            if (member.drilled()) {
                problems.add(new Problem(Kind.ENDPOINT_DOWN, name, member.plan().name()));
            }
            if (member.health() == Health.DOWN || member.health() == Health.DEGRADED) {
                Kind kind = member.health() == Health.DOWN ? Kind.ENDPOINT_DOWN : Kind.ENDPOINT_DEGRADED;
                problems.add(new Problem(kind, name, member.plan().name()));
            }
            if (member.ejection() != Ejection.NONE) {
                problems.add(
                        new Problem(Kind.ENDPOINT_EJECTED, name, member.plan().name()));
            }
            if (member.ejection() == Ejection.ZONE) {
                problems.add(new Problem(
                        Kind.ZONE_MARKED, name, "zone " + member.plan().zone()));
            }
        }
    }
}
