package io.millrace.proxy.backend.balance;

/**
 * The preference for the one that has less to do for its weight: the second is taken when even with this request it would
 * have no more to do than the first has without it.
 *
 * <p>Everyday picture: one changes to the other queue only when one is better off at its end.
 *
 * <p>Why not (active + 1) / weight on both sides: while nothing is under way, that always prefers the heavier one, and light ones
 * would get nothing of a quiet pool. This way weights hold exactly where there is nothing to even out, and for equal weights both
 * rules are the same.
 */
final class LeastRequest implements Preference {

    private final WeightGroups groups;
    private final Loads loads;

    LeastRequest(WeightGroups groups, Loads loads) {
        this.groups = groups;
        this.loads = loads;
    }

    @Override
    public boolean prefersSecond(int first, int second) {
        long firstActive = loads.active(first);
        long secondActive = loads.active(second) + 1L;
        return secondActive * groups.weightOf(first) <= firstActive * groups.weightOf(second);
    }
}
