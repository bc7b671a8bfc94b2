package io.millrace.proxy.config.value;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The elements to remove from one list and to insert, to get another. It compares by identity and never reads an
 * element. Unlike a {@link ListChange}, it stays small when the changes are far apart. The elements that stay keep
 * their order, so one that moves is removed and inserted. It need not be the shortest edit.
 *
 * @param removed positions in the first list
 * @param inserted positions in the second list
 */
@NullMarked
@SuppressWarnings("ReferenceEquality") // Unchanged elements are the same objects.
public record ListEdit(BitSet removed, BitSet inserted) {
    /** The longest run of removed elements that is always found between two that stay. */
    private static final int LOOKAHEAD = 256;

    public static <T> ListEdit between(List<T> before, List<T> after) {
        if (before == after) {
            return new ListEdit(new BitSet(), new BitSet());
        }
        Object[] one = before.toArray();
        Object[] other = after.toArray();
        int oneEnd = one.length;
        int otherEnd = other.length;
        while (oneEnd > 0 && otherEnd > 0 && one[oneEnd - 1] == other[otherEnd - 1]) {
            oneEnd--;
            otherEnd--;
        }
        BitSet removed = new BitSet();
        BitSet inserted = new BitSet();
        int next = 0;
        for (int position = 0; position < otherEnd; position++) {
            int limit = Math.min(oneEnd, next + LOOKAHEAD + 1);
            int found = next;
            while (found < limit && one[found] != other[position]) {
                found++;
            }
            if (found == limit) {
                inserted.set(position);
            } else {
                removed.set(next, found);
                next = found + 1;
            }
        }
        removed.set(next, oneEnd);
        return new ListEdit(removed, inserted);
    }

    public boolean isEmpty() {
        return removed.isEmpty() && inserted.isEmpty();
    }

    /** Turns a list parallel to the first into one parallel to the second. {@code create} gets a position in that. */
    public <V extends @Nullable Object> void applyTo(List<V> parallel, IntFunction<V> create) {
        if (isEmpty()) {
            return;
        }
        List<V> before = new ArrayList<>(parallel);
        int size = before.size() - removed.cardinality() + inserted.cardinality();
        parallel.clear();
        for (int source = removed.nextClearBit(0); parallel.size() < size; source = removed.nextClearBit(source)) {
            int target = parallel.size();
            if (inserted.get(target)) {
                parallel.add(create.apply(target));
            } else {
                int run = Math.min(nextSet(inserted, target, size) - target, nextSet(removed, source, before.size()) - source);
                parallel.addAll(before.subList(source, source + run));
                source += run;
            }
        }
    }

    /** The position in the second list of each of these elements of the first that stays. */
    public BitSet moved(BitSet positions) {
        BitSet moved = new BitSet();
        int source = removed.nextClearBit(0);
        for (int target = inserted.nextClearBit(0); source < positions.length(); ) {
            moved.set(target, positions.get(source));
            source = removed.nextClearBit(source + 1);
            target = inserted.nextClearBit(target + 1);
        }
        return moved;
    }

    private static int nextSet(BitSet bits, int from, int otherwise) {
        int next = bits.nextSetBit(from);
        return next < 0 ? otherwise : next;
    }
}
