package io.millrace.proxy.backend.balance;

import java.util.Arrays;

/**
 * The table of Maglev hashing: each member has its weight's share of the keys, and keeps nearly all of them when others come, go or
 * change.
 *
 * <p>Threading: immutable. Time: a millisecond to make for ten members, some five for a thousand.
 * <br>Limits: {@value #SLOTS} slots, 128 KiB, and 8 bytes for each member.
 * <br>Spec: Eisenbud et al., "Maglev: A Fast and Reliable Software Network Load Balancer", NSDI 2016, section 3.4.
 */
public final class MaglevTable {

    /*
     * Each member has an order of its own in which it would like the slots, and takes turns with the others to claim the first one in
     * it that is still free. The paper's turns are the same for all; here they are a stride apart that is shorter the heavier the member is,
     * so that weights hold to within one slot, and a change of one weight leaves the order of the others' turns as it was. Turns are
     * kept in a heap; those at the same instant go by identity, so that every node fills the table in the same way.
     *
     * The paper gives a member one slot more or less than its share, which is 2 % where a thousand have 65 each. Here it claims the whole
     * slots of its share only. What is left, less than one slot for each, is laid end to end into the slots that nobody has claimed, and a
     * key that comes to one of these is led on by a hash of its own. Such keys move with every change: 4 in 10,000 with a hundred members.
     */

    /** A prime, so that an order by steps of any length leads through all slots. */
    public static final int SLOTS = 65_537;

    private static final long STRIDE = 1L << 40;

    /** What stands in a slot that nobody has for itself. */
    private static final char SHARED = Character.MAX_VALUE;

    private final char[] positionOfSlot;

    /** By position, where the member's part of the shared slots ends, when all of them are 1. */
    private final double[] ends;

    /** The table of {@code members}, fewer than {@value #SLOTS}. */
    public MaglevTable(HashMembers members) {
        this.positionOfSlot = new Filling(members).fill();
        this.ends = ends(members);
    }

    private static double[] ends(HashMembers members) {
        double[] ends = new double[members.size()];
        long end = 0;
        for (int position = 0; position < ends.length; position++) {
            end += (long) SLOTS * members.weights[position] % members.totalWeight;
            ends[position] = end;
        }
        double all = Math.max(1, end);
        Arrays.setAll(ends, position -> ends[position] / all);
        return ends;
    }

    /** The position among the members that {@code hash} leads to; there has to be one. */
    int position(long hash) {
        char position = positionOfSlot[HashKey.below(SLOTS, hash)];
        return position == SHARED ? sharedPosition(HashKey.fraction(HashKey.mix(hash))) : position;
    }

    /** The first one whose part ends behind {@code place}. */
    private int sharedPosition(double place) {
        int low = 0;
        int high = ends.length - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (ends[middle] <= place) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The work of filling a table. */
    private static final class Filling {

        /** The turn of one that has claimed its share. */
        private static final long NEVER = Long.MAX_VALUE;

        private final int size;
        private final int[] weights;
        private final int[] slots;
        private final int[] steps;
        private final int[] unclaimed;
        private final long[] turns;
        private final int[] heap;
        private final char[] table = new char[SLOTS];

        Filling(HashMembers members) {
            this.size = members.size();
            this.weights = members.weights;
            this.slots = new int[size];
            this.steps = new int[size];
            this.unclaimed = new int[size];
            this.turns = new long[size];
            this.heap = new int[size];
            for (int member = 0; member < size; member++) {
                long identity = members.identities[member];
                slots[member] = HashKey.below(SLOTS, HashKey.step(identity, 1));
                steps[member] = 1 + HashKey.below(SLOTS - 1, HashKey.step(identity, 2));
                unclaimed[member] = (int) ((long) SLOTS * weights[member] / members.totalWeight);
                turns[member] = unclaimed[member] == 0 ? NEVER : STRIDE / weights[member];
                heap[member] = member;
            }
            Arrays.fill(table, SHARED);
        }

        char[] fill() {
            if (size == 0) {
                return table;
            }
            for (int at = size / 2 - 1; at >= 0; at--) {
                sink(at);
            }
            for (int member = heap[0]; turns[member] != NEVER; member = heap[0]) {
                claim(member);
                turns[member] = --unclaimed[member] == 0 ? NEVER : turns[member] + STRIDE / weights[member];
                sink(0);
            }
            return table;
        }

        private void claim(int member) {
            int slot = slots[member];
            while (table[slot] != SHARED) {
                slot = next(slot, steps[member]);
            }
            table[slot] = (char) member;
            slots[member] = next(slot, steps[member]);
        }

        private static int next(int slot, int step) {
            int next = slot + step;
            return next >= SLOTS ? next - SLOTS : next;
        }

        private void sink(int from) {
            int at = from;
            int member = heap[at];
            int child = 2 * at + 1;
            while (child < size) {
                child += child + 1 < size && before(heap[child + 1], heap[child]) ? 1 : 0;
                if (!before(heap[child], member)) {
                    break;
                }
                heap[at] = heap[child];
                at = child;
                child = 2 * at + 1;
            }
            heap[at] = member;
        }

        private boolean before(int one, int other) {
            return turns[one] < turns[other] || turns[one] == turns[other] && one < other;
        }
    }
}
