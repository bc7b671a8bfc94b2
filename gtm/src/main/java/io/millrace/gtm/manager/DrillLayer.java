package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AddressHealth;
import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.AddressStatus;
import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.Conditions;
import io.millrace.gtm.model.AddressId;
import io.millrace.gtm.model.PolicyId;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.FailedProbes;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.Verdict.Effect;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lays a drill over the real answer table, and tells its events from real ones. Runs on the event loop. */
@NullMarked
final class DrillLayer {

    /** The addresses that are still in, because too few of their probes have failed. */
    private final Map<AddressId, FailedProbes> undetected = new HashMap<>();

    private final Map<AddressId, AddressHealth> out = new HashMap<>();
    private @Nullable AddressPoolDrill drill;
    private @Nullable SurvivorWatch survivors;

    /** The name of the latest drill. It outlasts the drill, for the events of the rollback. */
    private String name = "";

    /** The previous table without the drill; null if no drill applied to it. */
    private @Nullable AnswerTable previousReal;

    void set(@Nullable AddressPoolDrill next) {
        drill = next;
        survivors = next == null ? null : new SurvivorWatch(next);
        name = next == null ? name : next.name();
        undetected.clear();
        out.clear();
    }

    boolean active() {
        return drill != null;
    }

    boolean watchesClosely(AddressId id) {
        return survivors != null && survivors.watchesClosely(id);
    }

    /** Takes the result of a real probe, and returns its effect on the address under the drill. */
    Effect onResult(AddressId id, ProbeResult result, long startedNanos) {
        FailedProbes probes = undetected.get(id);
        if (probes == null || !probes.count(result, startedNanos)) {
            return Effect.UNCHANGED;
        }
        if (!probes.down()) {
            return Effect.PENDING;
        }
        takeOut(id, probes.toString());
        return Effect.CHANGED;
    }

    private void takeOut(AddressId id, String how) {
        undetected.remove(id);
        out.put(id, new AddressHealth(Health.DOWN, "drill " + name + ": " + how, name));
    }

    /** The table to answer from. */
    AnswerTable apply(AnswerTable real, long nowNanos) {
        if (drill == null || survivors == null) {
            return real;
        }
        Conditions conditions = real.conditions();
        Map<AddressId, AddressHealth> health = new HashMap<>(conditions.health());
        Set<AddressId> targets = new HashSet<>();
        for (String poolName : drill.pools()) {
            AddressPoolStatus pool = real.pool(poolName);
            for (AddressStatus address : pool == null ? List.<AddressStatus>of() : pool.addresses()) {
                AddressId id = new AddressId(poolName, address.address().text());
                targets.add(id);
                fail(id, address, drill.byProbes(), nowNanos);
                AddressHealth drilled = out.get(id);
                if (drilled != null && address.verdict().health() != Health.DOWN) {
                    health.put(id, drilled);
                }
            }
        }
        undetected.keySet().retainAll(targets);
        out.keySet().retainAll(targets);
        AnswerTable table = real.with(new Conditions(health, conditions.overrides(), conditions.holds()));
        survivors.follow(table);
        return table;
    }

    private void fail(AddressId id, AddressStatus address, boolean byProbes, long nowNanos) {
        if (out.containsKey(id)) {
            return;
        }
        Check check = address.address().check();
        if (byProbes && check != null && address.verdict().health() == Health.UP) {
            undetected.putIfAbsent(id, new FailedProbes(check.timing(), nowNanos));
        } else {
            takeOut(id, "marked unavailable");
        }
    }

    /** The events between two tables that were answered from. {@code real} is {@code after} without the drill. */
    List<TrafficEvent> changes(
            AnswerTable before, AnswerTable after, AnswerTable real, Map<PolicyId, String> releases) {
        List<TrafficEvent> seen = StatusChanges.between(before, after, releases);
        AnswerTable realBefore = previousReal;
        previousReal = drill == null ? null : real;
        if (drill == null && realBefore == null) {
            return seen;
        }
        List<TrafficEvent> realEvents = StatusChanges.between(realBefore == null ? before : realBefore, real, releases);
        // The drill hides what really happens to its addresses, but operators must learn of it.
        List<TrafficEvent> events = new ArrayList<>(
                realEvents.stream().filter(DrillLayer::isOfAddress).toList());
        Set<Identity> happensAnyway = realEvents.stream().map(Identity::of).collect(Collectors.toSet());
        for (TrafficEvent event : seen) {
            if (!happensAnyway.contains(Identity.of(event))) {
                events.add(new TrafficEvent(
                        event.kind(),
                        event.group(),
                        event.subject(),
                        event.before(),
                        event.after(),
                        event.causes(),
                        name));
            } else if (!isOfAddress(event)) {
                events.add(event);
            }
        }
        return events;
    }

    private static boolean isOfAddress(TrafficEvent event) {
        return switch (event.kind()) {
            case ADDRESS_UP, ADDRESS_DOWN, ADDRESS_DEGRADED -> true;
            default -> false;
        };
    }

    private record Identity(TrafficEvent.Kind kind, String group, String subject) {
        static Identity of(TrafficEvent event) {
            return new Identity(event.kind(), event.group(), event.subject());
        }
    }
}
