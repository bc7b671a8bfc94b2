package io.millrace.proxy.backend.balance;

import java.util.Arrays;

/**
 * The bound on what one index may have to do when keys lead to it: a factor of its weight's share of all that is under way, and one more.
 *
 * <p>Threading: one event loop. Time: O(1), and O(n) once after each look at what other loops have picked. Clients that were not picked for, since
 * their session keeps them where they are, count with the next look.
 * <br>Spec: Mirrokni, Thorup, Zadimoghaddam, "Consistent Hashing with Bounded Loads", SODA 2018.
 */
final class LoadBound {

    private final HashMembers members;
    private final Loads loads;

    /** By position: how much there is under way in all, within the bound, for each one that this has. */
    private final double[] totalForEach;

    /** By position: how much must be under way in all for this one to take one more. */
    private final int[] leastTotal;

    private int total;
    private int lookSeen;

    /** @param loads null for no bound */
    LoadBound(HashMembers members, Loads loads, double factor) {
        this.members = members;
        this.loads = loads;
        this.totalForEach = new double[members.size()];
        this.leastTotal = new int[members.size()];
        Arrays.setAll(totalForEach, position -> members.totalWeight / (factor * members.weights[position]));
        if (loads != null) {
            takeOver();
        }
    }

    /** Once before each pick. */
    void refresh() {
        if (loads != null && loads.look() != lookSeen) {
            takeOver();
        }
    }

    private void takeOver() {
        lookSeen = loads.look();
        total = 0;
        for (int position = 0; position < leastTotal.length; position++) {
            int active = loads.active(members.indexes[position]);
            total += active;
            has(position, active);
        }
    }

    /* Its share of all, one more included, must be at least what it has. */
    private void has(int position, int active) {
        leastTotal[position] = (int) Math.ceil(active * totalForEach[position]) - 1;
    }

    /** Whether the member at {@code position} may take one more. */
    boolean room(int position) {
        return crowded(position) == 0;
    }

    /** All bits where the member at {@code position} may take no more, otherwise none: for who cannot afford a branch. */
    int crowded(int position) {
        return total - leastTotal[position] >> 31;
    }

    /** The member at {@code position} was taken; {@link Loads} do not count that yet. */
    void took(int position) {
        if (loads != null) {
            total++;
            has(position, loads.active(members.indexes[position]) + 1);
        }
    }
}
