package io.millrace.proxy.config.value;

import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;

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

    /** Copies the elements that stay from a list parallel to the first into an array parallel to the second. */
    public <V> void copyKept(List<V> from, V[] to) {
        int source = removed.nextClearBit(0);
        for (int target = inserted.nextClearBit(0); target < to.length; target = inserted.nextClearBit(target + 1)) {
            to[target] = from.get(source);
            source = removed.nextClearBit(source + 1);
        }
    }
}
