package io.millrace.healthcheck.pool;

import static io.millrace.healthcheck.pool.HoldTable.MAX_HASHES;

import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.tier.FailbackProgress.Phase;
import io.millrace.healthcheck.tier.TierEvent.Recorded;
import io.millrace.healthcheck.tier.TierEvent.Signal;
import io.millrace.healthcheck.tier.TierSelection;
import io.millrace.healthcheck.tier.TierState;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Copies between one pool's tier states and the {@link HoldTable}, and decides nothing. Threading: the health loop. */
@NullMarked
final class TierHolds {

    private static final Comparator<FailbackHold> STRICTEST =
            Comparator.comparing((FailbackHold hold) -> !hold.confirmed()).thenComparingInt(FailbackHold::parts);

    private final String name;
    private final HoldTable table;
    private Set<FailbackHold> holds = new HashSet<>();

    /** By the tier that has their servers. A renamed pool has one under each name, for peers that have not reloaded. */
    private Map<Integer, List<FailbackHold>> placed = Map.of();

    /** What was last copied for each tier. A hold is written only when that changes, so nodes never take turns. */
    private final Map<Integer, Recorded> copied = new HashMap<>();

    private List<List<Member>> tiers = List.of();
    private List<Set<String>> servers = List.of();
    private boolean manual;

    TierHolds(String name, HoldTable table) {
        this.name = name;
        this.table = table;
    }

    String name() {
        return name;
    }

    boolean manual() {
        return manual;
    }

    void onPlan(List<List<Member>> next, boolean manualFailback) {
        table.put(this);
        tiers = next;
        servers = List.of();
        manual = manualFailback;
    }

    /** Returns whether these are other holds than before. Follow it with {@link #copyIn}. */
    boolean take(Set<FailbackHold> next) {
        boolean changed = !holds.equals(next);
        holds = next;
        return changed;
    }

    Stream<FailbackHold.Applied> applied() {
        return placed.entrySet().stream().flatMap(each -> {
            List<Member> members = tiers.get(each.getKey());
            boolean healthy = members.stream().anyMatch(LastResortSelection::passes);
            boolean closed = members.stream().anyMatch(member -> !member.plan().open())
                    && members.stream()
                            .noneMatch(member -> member.health() == Health.DOWN || member.ejection() != Ejection.NONE);
            return each.getValue().stream()
                    .map(hold -> new FailbackHold.Applied(hold, name, each.getKey(), healthy, closed));
        });
    }

    /** Ends the holds that no client has confirmed, except those of the {@code kept} tiers. */
    void dropUnconfirmed(List<FailbackProgress> kept) {
        table.removeIf(hold -> (hold.pool().equals(name) || holds.contains(hold))
                && !hold.confirmed()
                && FailbackProgress.of(hold.tier(), kept) == null);
    }

    /** A predecessor without a state directory or a cluster may pass on a hold without a record. Clients may have used it. */
    void confirmUnrecorded(List<FailbackProgress> failbacks, TierSelection states, long nowNanos) {
        for (FailbackProgress each : failbacks) {
            boolean waits = each.phase() == Phase.OPERATOR || each.phase() == Phase.FAILED;
            boolean replaced =
                    tiers.stream().skip(each.tier() + 1L).flatMap(List::stream).anyMatch(LastResortSelection::passes);
            if (manual && waits && replaced && !table.has(name, each.tier())) {
                states.on(each.tier(), new Recorded(each.parts(), true), nowNanos);
            }
        }
    }

    /** @param replanned whether a configuration is the cause. A hold that no longer fits it is then written anew */
    void copyIn(TierSelection states, boolean replanned, long nowNanos) {
        Map<Integer, List<FailbackHold>> before = placed;
        place();
        before.forEach((tier, earlier) -> {
            if (!placed.containsKey(tier)
                    && (replanned || earlier.stream().noneMatch(hold -> table.has(hold.pool(), hold.tier())))) {
                copied.remove(tier);
                states.on(tier, replanned ? Signal.REPLACED : Signal.RELEASED, nowNanos);
            }
        });
        placed.forEach((tier, ofTier) -> {
            FailbackHold hold = Collections.min(ofTier, STRICTEST);
            Recorded recorded = new Recorded(hold.parts(), hold.confirmed());
            copied.put(tier, recorded);
            if (!recorded.equals(recordOf(states.state(tier)))) {
                states.on(tier, recorded, nowNanos);
            }
            // Under another name, an unconfirmed hold would outlast the failback.
            List<FailbackHold> unconfirmed =
                    ofTier.stream().filter(each -> !each.confirmed()).toList();
            if (replanned && ofTier.stream().noneMatch(each -> fits(each, tier))) {
                write(tier, recorded, unconfirmed);
            } else if (hold.confirmed() && !unconfirmed.isEmpty()) {
                write(tier, null, unconfirmed);
            }
        });
    }

    private boolean fits(FailbackHold hold, int tier) {
        return hold.pool().equals(name)
                && hold.tier() == tier
                && (has(hold.servers(), tier, tier + 1) || tiers.get(tier).isEmpty())
                && (has(hold.successors(), tier + 1, tiers.size()) || tier + 1 == tiers.size());
    }

    void copyOut(TierSelection states) {
        for (int tier = 0; tier < tiers.size(); tier++) {
            Recorded now = recordOf(states.state(tier));
            if (!Objects.equals(now, now == null ? copied.remove(tier) : copied.put(tier, now))) {
                write(tier, now, placed.getOrDefault(tier, List.of()));
            }
        }
    }

    private static @Nullable Recorded recordOf(TierState state) {
        return state instanceof TierState.Held held
                ? new Recorded(held.isConfirmed() ? held.confirmed() : held.share(), held.isConfirmed())
                : null;
    }

    private void write(int tier, @Nullable Recorded state, List<FailbackHold> ended) {
        FailbackHold next = state == null ? null : hold(tier, state);
        holds.removeAll(ended);
        if (next != null) {
            holds.removeIf(hold -> hold.pool().equals(name) && hold.tier() == tier);
            holds.add(next);
        }
        table.replace(this, ended, next);
        place();
    }

    /** Earlier servers stay in the hold, in case the present addresses are mistyped. */
    private FailbackHold hold(int tier, Recorded state) {
        List<String> own = new ArrayList<>(
                servers(tier, tier + 1).sorted().limit(MAX_HASHES / 2).toList());
        List<String> later = new ArrayList<>(
                servers(tier + 1, tiers.size()).sorted().limit(MAX_HASHES / 2).toList());
        for (FailbackHold earlier : placed.getOrDefault(tier, List.of())) {
            own.addAll(earlier.servers());
            later.addAll(earlier.successors());
        }
        Stream<String> neighbors =
                table.poolsWith(own, later).filter(pool -> !equals(pool)).map(pool -> HoldTable.hash(pool.name));
        return new FailbackHold(
                name,
                tier,
                state.share(),
                state.confirmed(),
                some(own.stream()),
                some(later.stream()),
                some(neighbors));
    }

    private static List<String> some(Stream<String> hashes) {
        return hashes.distinct().limit(MAX_HASHES).toList();
    }

    private void place() {
        placed = holds.stream().filter(hold -> tierOf(hold) >= 0).collect(Collectors.groupingBy(this::tierOf));
    }

    /** A hold follows its servers, or stays with its tier if they are gone. It is -1 once a successor is promoted. */
    private int tierOf(FailbackHold hold) {
        int named = hold.tier();
        if (has(hold.servers(), named, named + 1)) {
            return named;
        }
        return IntStream.range(0, tiers.size())
                .filter(tier -> has(hold.servers(), tier, tier + 1))
                .map(moved -> has(hold.successors(), moved + 1, tiers.size()) ? moved : -1)
                .findFirst()
                .orElse(named < tiers.size() && !has(hold.successors(), 0, named + 1) ? named : -1);
    }

    boolean hasServersOf(FailbackHold hold) {
        return has(hold.servers(), 0, tiers.size()) || has(hold.successors(), 0, tiers.size());
    }

    private boolean has(List<String> hashes, int fromTier, int toTier) {
        return servers(fromTier, toTier).anyMatch(hashes::contains);
    }

    Stream<String> servers(int fromTier, int toTier) {
        if (servers.isEmpty()) {
            servers = tiers.stream().map(TierHolds::servers).toList();
        }
        return servers.stream().limit(toTier).skip(fromTier).flatMap(Set::stream);
    }

    static Set<String> servers(List<Member> members) {
        return members.stream().flatMap(TierHolds::hashes).collect(Collectors.toSet());
    }

    /** A server is known by its address, and by the target of its check or else its zone. All nodes agree on both. */
    private static Stream<String> hashes(Member member) {
        String inZone = member.plan().name();
        Check check = member.plan().check();
        String other = inZone;
        if (check != null) {
            InetSocketAddress target = check.target().address();
            other = (target.isUnresolved() ? target.getHostString() : target.getAddress()) + ":" + target.getPort();
        }
        return Stream.of(inZone.substring(inZone.indexOf('/') + 1), other).map(HoldTable::hash);
    }
}
