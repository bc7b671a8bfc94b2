package io.millrace.healthcheck.tier;

import static io.millrace.healthcheck.tier.TierState.SERVING;

import io.millrace.healthcheck.tier.TierEvent.Signal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The owner of one pool's {@link TierState}s. It feeds them their events, and divides new traffic between the tiers.
 *
 * <p>The states never see a drill. What a drill takes from a tier is a second state, which only limits the first.
 *
 * <p>Threading: one thread.
 * <br>Time: a monotonic clock in nanoseconds, compared by subtraction; time that goes on in leaps only makes steps late.
 * <br>Limits: as many tiers as it is asked about; work and memory grow with their number alone.
 */
public final class TierSelection {

    /** What {@link #nextChangeInNanos} answers when time alone will change nothing. */
    public static final long NEVER = SlowStart.NEVER;

    private final List<TierState> states = new ArrayList<>();
    private final List<TierState> drillStates = new ArrayList<>();
    private List<Supply> lastSupplies = List.of();
    private TierPolicy policy;

    public TierSelection(TierPolicy policy) {
        this.policy = policy;
    }

    /** A selection that continues from the {@link #states} of another. */
    public TierSelection(TierPolicy policy, List<TierState> states) {
        this(policy);
        this.states.addAll(states);
    }

    /** Goes on under another policy. Tiers that fell stay fallen, and waits under way are measured by the new durations. */
    public void apply(TierPolicy next) {
        policy = next;
    }

    /** Gives a tier an event, and returns whether its state has changed. The next {@link #select} acts on it. */
    public boolean on(int tier, TierEvent event, long nowNanos) {
        resize(states, Math.max(states.size(), tier + 1));
        TierState next = new Failback(policy, nowNanos).next(states.get(tier), event);
        return !next.equals(states.set(tier, next));
    }

    /** The same for all tiers. */
    public boolean on(Signal signal, long nowNanos) {
        boolean changed = false;
        for (int tier = 0; tier < states.size(); tier++) {
            changed |= on(tier, signal, nowNanos);
        }
        return changed;
    }

    /** Continues failbacks that stood so at {@code atNanos} in another selection. */
    public void resume(List<FailbackProgress> failbacks, long atNanos) {
        failbacks.forEach(progress -> on(progress.tier(), progress, atNanos));
    }

    /**
     * The shares for what the tiers offer now. Called when an offer changes, and when {@link #nextChangeInNanos} is over; asking
     * again at the same instant changes nothing.
     *
     * @param tiers by failover priority, 0 first; {@link Supply#EMPTY} for a priority without members
     */
    public Selection select(List<Supply> tiers, long nowNanos) {
        return select(tiers, tiers, nowNanos);
    }

    /**
     * The same while a drill takes members out.
     *
     * @param withoutDrill what each tier would offer without the drill
     */
    public Selection select(List<Supply> tiers, List<Supply> withoutDrill, long nowNanos) {
        resize(states, tiers.size());
        resize(drillStates, tiers.size());
        observe(withoutDrill, nowNanos);
        TierShares real = new TierShares(policy, unfenced(withoutDrill));
        int[] parts = real.fill(tier -> states.get(tier).share(), states);
        boolean laterTierFailed = false;
        for (int tier = parts.length - 1; tier >= 0; tier--) {
            boolean laterTiersServe = Arrays.stream(parts).skip(tier + 1L).sum() > 0;
            on(tier, new TierEvent.Selected(parts[tier], laterTiersServe, laterTierFailed), nowNanos);
            laterTierFailed |=
                    tier < lastSupplies.size() && withoutDrill.get(tier).hasLostSince(lastSupplies.get(tier));
        }
        observe(withoutDrill, nowNanos);
        lastSupplies = withoutDrill;
        return tiers.equals(withoutDrill) && drillStates.stream().allMatch(SERVING::equals)
                ? real.selection(parts)
                : selectForDrill(tiers, real, nowNanos);
    }

    private void observe(List<Supply> tiers, long nowNanos) {
        TierShares shares = new TierShares(policy, unfenced(tiers));
        for (int tier = 0; tier < tiers.size(); tier++) {
            Supply supply = tiers.get(tier);
            boolean gone = supply.members() == 0 && !(states.get(tier) instanceof TierState.Held);
            on(tier, gone ? Signal.REPLACED : shares.strength(supply), nowNanos);
        }
    }

    /** A drilled tier has been healthy all along, so its ramp waits for no hold-down and no operator. */
    private Selection selectForDrill(List<Supply> tiers, TierShares real, long nowNanos) {
        Failback failback = new Failback(policy, nowNanos);
        TierShares shares = new TierShares(policy, unfenced(tiers));
        for (int tier = 0; tier < tiers.size(); tier++) {
            TierEvent.Strength strength = shares.strength(tiers.get(tier));
            TierState state = drillStates.get(tier);
            state = failback.next(
                    state instanceof TierState.Failed ? new TierState.Released(state.share()) : state, strength);
            boolean drilled =
                    strength.lasting() < real.strength(lastSupplies.get(tier)).lasting();
            boolean limits = (drilled || !drillStates.get(tier).equals(SERVING))
                    && state.share() < states.get(tier).share();
            drillStates.set(tier, limits ? state : SERVING);
        }
        int[] parts = shares.fill(this::limit, states);
        for (int tier = 0; tier < parts.length; tier++) {
            TierEvent selected = new TierEvent.Selected(parts[tier], false, false);
            drillStates.set(tier, failback.next(drillStates.get(tier), selected));
        }
        return shares.selection(parts);
    }

    private List<Supply> unfenced(List<Supply> tiers) {
        return IntStream.range(0, tiers.size())
                .mapToObj(tier -> isFenced(tier) ? Supply.EMPTY : tiers.get(tier))
                .toList();
    }

    private static void resize(List<TierState> list, int size) {
        while (list.size() < size) {
            list.add(SERVING);
        }
        list.subList(size, list.size()).clear();
    }

    public List<TierState> states() {
        return List.copyOf(states);
    }

    public TierState state(int tier) {
        return tier < states.size() ? states.get(tier) : SERVING;
    }

    /** The share that a tier may take while other tiers can serve the rest. Call it after {@link #select}. */
    public int limit(int tier) {
        return Math.min(states.get(tier).share(), drillStates.get(tier).share());
    }

    /** Whether a tier must get no client in any way, until the operator fails back. */
    public boolean isFenced(int tier) {
        return new Failback(policy, 0).isFenced(state(tier));
    }

    /** Whether {@link Signal#FAILBACK} would end anybody's wait: a tier that is well waits, and its ramp has not begun. */
    public boolean mayFailBack() {
        return states.stream().anyMatch(Failback::mayFailBack);
    }

    /** Whether a healthy tier waits for its traffic. A backup tier has none to wait for unless a later one serves. */
    public boolean holdsBack(Selection selection, long nowNanos) {
        Failback failback = new Failback(policy, nowNanos);
        return IntStream.range(0, states.size())
                .filter(tier ->
                        tier == 0 || selection.parts().stream().skip(tier + 1L).anyMatch(part -> part > 0))
                .anyMatch(tier -> Failback.mayFailBack(states.get(tier))
                        || failback.dueInNanos(states.get(tier)) != NEVER
                        || (tier < drillStates.size() && failback.dueInNanos(drillStates.get(tier)) != NEVER));
    }

    /** The tiers that have lost traffic for real and do not have all of it back. */
    public List<FailbackProgress> progress(long nowNanos) {
        return IntStream.range(0, states.size())
                .filter(tier -> !states.get(tier).equals(SERVING))
                .mapToObj(tier -> new Failback(policy, nowNanos).progress(tier, states.get(tier)))
                .toList();
    }

    /** How long until time alone may change the answer, 0 or more; {@link #NEVER} when it will not. */
    public long nextChangeInNanos(long nowNanos) {
        return Stream.concat(states.stream(), drillStates.stream())
                .mapToLong(new Failback(policy, nowNanos)::dueInNanos)
                .min()
                .orElse(NEVER);
    }
}
