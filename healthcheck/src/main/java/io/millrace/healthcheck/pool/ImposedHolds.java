package io.millrace.healthcheck.pool;

import static io.millrace.healthcheck.tier.Selection.WHOLE;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.healthcheck.tier.TierSelection;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Connects one pool's tier selection with failback holds that are kept elsewhere, in a file or by a cluster. It imposes
 * those holds on every decision, and reports the holds that this pool begins or ends.
 *
 * <p>A report waits until the tier that took the traffic has passed a check since. A node that loses its own network
 * sees its tiers fail one after the other, and must not move the traffic of other nodes.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class ImposedHolds {

    private static final int MAX_SERVERS = 32;
    private static final int EARLY_PROBES = 3;

    private final String pool;
    private final Consumer<Check> probeSoon;
    private final Map<Integer, FailbackHold> imposed = new HashMap<>();
    private final Map<Integer, Integer> heldBefore = new HashMap<>();
    private final Map<Integer, FailbackHold> unconfirmed = new HashMap<>();
    private @Nullable Consumer<FailbackHold> listener;
    private List<FailbackHold> given = List.of();
    private List<Set<String>> servers = List.of();
    private List<List<Member>> tiers = List.of();
    private boolean shared;
    private Selection last = new Selection(Mode.NONE, List.of());

    ImposedHolds(String pool, Consumer<Check> probeSoon) {
        this.pool = pool;
        this.probeSoon = probeSoon;
    }

    void listen(@Nullable Consumer<FailbackHold> next) {
        listener = next;
    }

    /** Takes the members of a new plan. */
    void onTiers(List<List<Member>> next) {
        tiers = next;
        servers = List.of();
        selectApplicable();
    }

    /** Forgets what the pool has concluded. The imposed holds stay. */
    void restart() {
        heldBefore.clear();
        unconfirmed.clear();
        last = new Selection(Mode.NONE, List.of());
    }

    /** Replaces the holds. A tier whose hold is gone fails back as soon as it is healthy here. */
    boolean set(List<FailbackHold> holds, boolean ofOtherNodes, TierSelection shares, long nowNanos) {
        shared = ofOtherNodes;
        Map<Integer, FailbackHold> before = Map.copyOf(imposed);
        given = holds;
        selectApplicable();
        before.keySet().stream().filter(tier -> !imposed.containsKey(tier)).forEach(tier -> {
            unconfirmed.remove(tier);
            shares.lift(tier, nowNanos);
        });
        return !before.equals(imposed);
    }

    private void selectApplicable() {
        imposed.clear();
        for (FailbackHold hold : given) {
            if (hold.tier() < tiers.size() && !hasMoved(hold)) {
                imposed.put(hold.tier(), hold);
            }
        }
    }

    private boolean hasMoved(FailbackHold hold) {
        return Collections.disjoint(hold.servers(), servers().get(hold.tier()))
                && servers().stream().anyMatch(ofTier -> !Collections.disjoint(hold.servers(), ofTier));
    }

    private List<Set<String>> servers() {
        if (servers.isEmpty()) {
            servers = tiers.stream()
                    .map(tier -> tier.stream().map(ImposedHolds::server).collect(Collectors.toSet()))
                    .toList();
        }
        return servers;
    }

    /** The same on every node, and in every zone if the member is checked. */
    private static String server(Member member) {
        Check check = member.plan().check();
        if (check == null) {
            return Integer.toHexString(member.plan().name().hashCode());
        }
        InetSocketAddress address = check.target().address();
        String host = address.isUnresolved()
                ? address.getHostString()
                : address.getAddress().toString();
        return Integer.toHexString((host + ":" + address.getPort()).hashCode());
    }

    /** Call before each selection. */
    void impose(TierSelection shares, boolean manual) {
        if (manual && !imposed.isEmpty()) {
            // A hold-down of the last tier would send its traffic to the held one.
            shares.forget(tiers.size() - 1);
        }
        imposed.values().forEach(hold -> shares.hold(hold.tier(), hold.parts()));
    }

    /** The held tiers that are healthy here, which an operator may release. */
    List<Integer> releasable() {
        return imposed.keySet().stream()
                .filter(tier -> tiers.get(tier).stream().anyMatch(LastResortSelection::passes))
                .toList();
    }

    /** Call after each selection that takes effect. */
    void onSelected(Selection selected, TierSelection shares, boolean manual) {
        Selection before = last;
        last = selected;
        if (listener == null || (!manual && imposed.isEmpty())) {
            return;
        }
        for (int tier = 0; tier < tiers.size(); tier++) {
            FailbackHold hold = imposed.get(tier);
            int limit = hold == null ? WHOLE : hold.parts();
            int held = shares.heldAt(tier);
            Integer previous = heldBefore.put(tier, held);
            boolean pending = unconfirmed.containsKey(tier);
            int share = selected.mode() == Mode.NORMAL ? selected.parts().get(tier) : 0;
            if (held < limit && (pending || held < (previous == null ? WHOLE : previous))) {
                await(tier, held);
            } else if (share > limit && !shares.coversForDrill(tier) && (pending || tookOver(tier, before))) {
                await(tier, manual ? held : WHOLE);
            } else {
                unconfirmed.remove(tier);
            }
        }
    }

    /* A node that never saw the later tiers serve may be the only one that cannot reach them. */
    private boolean tookOver(int tier, Selection before) {
        if (shared) {
            return before.mode() == Mode.NORMAL && before.share(tier) < last.share(tier);
        }
        return tiers.stream()
                .skip(tier + 1L)
                .flatMap(List::stream)
                .noneMatch(member -> member.plan().open() && member.health() == Health.UNKNOWN);
    }

    private void await(int tier, int parts) {
        List<String> some =
                servers().get(tier).stream().sorted().limit(MAX_SERVERS).toList();
        FailbackHold hold = new FailbackHold(pool, tier, parts, some);
        if (hold.equals(unconfirmed.put(tier, hold))) {
            return;
        }
        List<Check> checks = IntStream.range(0, tiers.size())
                .filter(other -> tookTraffic(other, hold))
                .mapToObj(tiers::get)
                .flatMap(List::stream)
                .filter(member -> member.plan().open() && LastResortSelection.passes(member))
                .filter(member -> member.plan().check() != null)
                .limit(EARLY_PROBES)
                .map(member -> member.plan().check())
                .toList();
        if (checks.isEmpty()) {
            report(hold);
        }
        checks.forEach(probeSoon);
    }

    private boolean tookTraffic(int tier, FailbackHold hold) {
        return last.share(tier) > 0 && (hold.ended() ? tier == hold.tier() : tier > hold.tier());
    }

    /** A member of this tier has passed a check. */
    void onPassed(int tier) {
        if (!unconfirmed.isEmpty()) {
            new ArrayList<>(unconfirmed.values())
                    .stream().filter(hold -> tookTraffic(tier, hold)).forEach(this::report);
        }
    }

    private void report(FailbackHold hold) {
        unconfirmed.remove(hold.tier());
        if (listener != null) {
            listener.accept(hold);
        }
    }
}
