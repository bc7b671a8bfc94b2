package io.millrace.healthcheck.tier;

import static io.millrace.healthcheck.tier.Selection.WHOLE;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The arithmetic of one selection: from what the tiers offer to their strengths and shares. It has no memory. */
@NullMarked
final class TierShares {

    private final TierPolicy policy;
    private final List<Supply> tiers;

    /** {@code min-available} says which tier is better, so it does not apply if no tier reaches it. */
    private final boolean minimumWaived;

    TierShares(TierPolicy policy, List<Supply> tiers) {
        this.policy = policy;
        this.tiers = tiers;
        minimumWaived = tiers.stream().noneMatch(tier -> tier.availableWeight() > 0 && meetsMinimum(tier));
    }

    /** Members without a check result cannot have failed, so a share falls only to the lasting strength. */
    TierEvent.Strength strength(Supply tier) {
        return new TierEvent.Strength(strength(tier, 0), strength(tier.withUnknownAvailable(), 0));
    }

    /** Members without a result are in neither weight, so a tier that is half checked does not spill. */
    private int strength(Supply tier, double coldWeight) {
        double weight = tier.availableWeight() - coldWeight;
        if (weight <= 0 || !(minimumWaived || meetsMinimum(tier))) {
            return 0;
        }
        return policy.overprovisioning() == 0
                ? WHOLE
                : Math.clamp(Math.round(weight / tier.knownWeight() * policy.overprovisioning() * WHOLE), 1, WHOLE);
    }

    /** Members without a result count, so that a start does not go by way of the backup. */
    private boolean meetsMinimum(Supply tier) {
        int least = policy.minAvailable().value();
        return policy.minAvailable().percent()
                ? 100L * (tier.availableWeight() + tier.unknownWeight()) >= (long) least * tier.openWeight()
                : tier.availableCount() + tier.unknownCount() >= least;
    }

    Mode mode() {
        boolean available = tiers.stream().anyMatch(tier -> tier.availableWeight() > 0);
        if (panics(available)) {
            return Mode.PANIC;
        }
        if (available) {
            return Mode.NORMAL;
        }
        return tiers.stream().anyMatch(tier -> tier.reserveWeight() > 0) ? Mode.RESERVE : Mode.NONE;
    }

    /** A start is no panic. Neither is a reserve that is large enough, where DOWN members would only do harm. */
    private boolean panics(boolean available) {
        return tiers.stream().anyMatch(tier -> tier.openWeight() > 0)
                && tiers.stream().allMatch(tier -> isShort(tier, tier.unknownWeight()))
                && (available || tiers.stream().allMatch(tier -> isShort(tier, tier.reserveWeight())));
    }

    private boolean isShort(Supply tier, int moreWeight) {
        return tier.openWeight() == 0
                || 100L * (tier.availableWeight() + moreWeight) < (long) policy.panicPercent() * tier.openWeight();
    }

    /**
     * What each tier takes within its strength: first up to its limit, then beyond it, held tiers last. The sum is
     * below {@code WHOLE} if all tiers together are too weak, and 0 unless the mode is normal.
     */
    int[] fill(IntUnaryOperator limit, List<TierState> states) {
        int[] parts = new int[tiers.size()];
        int rest = mode() == Mode.NORMAL ? WHOLE : 0;
        for (int round = 0; round < 3; round++) {
            for (int tier = 0; tier < parts.length; tier++) {
                boolean limited = round == 0 || (round == 1 && states.get(tier) instanceof TierState.Held);
                int warm = strength(tiers.get(tier), tiers.get(tier).coldWeight());
                int most = limited ? Math.min(warm, limit.applyAsInt(tier)) : warm;
                int more = Math.min(rest, most - parts[tier]);
                parts[tier] += more;
                rest -= more;
            }
        }
        return parts;
    }

    /** The shares of all traffic, from the result of {@link #fill}. */
    Selection selection(int[] filled) {
        Mode mode = mode();
        int[] weights = switch (mode) {
            case NORMAL, NONE -> filled;
            case PANIC -> tiers.stream().mapToInt(Supply::openWeight).toArray();
            case RESERVE -> firstWithReserve();
        };
        return new Selection(mode, inProportion(weights));
    }

    private int[] firstWithReserve() {
        int[] weights = new int[tiers.size()];
        IntStream.range(0, weights.length)
                .filter(tier -> tiers.get(tier).reserveWeight() > 0)
                .limit(1)
                .forEach(tier -> weights[tier] = 1);
        return weights;
    }

    /** Each part ends where the rounded running sum does, so that they add up exactly. */
    private static List<Integer> inProportion(int[] weights) {
        long total = Math.max(1, Arrays.stream(weights).asLongStream().sum());
        Integer[] parts = new Integer[weights.length];
        long sum = 0;
        for (int tier = 0; tier < weights.length; tier++) {
            long begin = (sum * WHOLE + total / 2) / total;
            sum += weights[tier];
            parts[tier] = (int) ((sum * WHOLE + total / 2) / total - begin);
        }
        return List.of(parts);
    }
}
