package io.millrace.healthcheck;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Which elements of a list are also in its next version, in the same order. It turns data that is parallel to the old
 * list into data for the new one, and computes only the entries of added elements.
 *
 * <p>An element that has changed or moved counts as removed and added. Elements are compared by {@code equals}, so the
 * same objects cost an array scan, and only those at a difference are read and hashed.
 *
 * <p>Threading: immutable.
 */
@NullMarked
public final class ListDiff {

    /** Elements that are next to each other in both lists. */
    private record Run(int before, int after, int length) {}

    private final List<Run> kept;
    private final int sizeBefore;
    private final int sizeAfter;

    private ListDiff(List<Run> kept, int sizeBefore, int sizeAfter) {
        this.kept = kept;
        this.sizeBefore = sizeBefore;
        this.sizeAfter = sizeAfter;
    }

    /** Compares two lists. */
    public static <T> ListDiff of(List<T> before, List<T> after) {
        return new Search(before.toArray(), after.toArray(), false).diff();
    }

    /** The same by identity, for elements that are costly to compare. It reads none of them. */
    public static <T> ListDiff byIdentity(List<T> before, List<T> after) {
        return new Search(before.toArray(), after.toArray(), true).diff();
    }

    /** Keeps nothing. */
    public static ListDiff whole(int sizeBefore, int sizeAfter) {
        return new ListDiff(List.of(), sizeBefore, sizeAfter);
    }

    /** The difference between the concatenations of lists that were compared one by one. */
    public static ListDiff concat(List<ListDiff> parts) {
        List<Run> kept = new ArrayList<>();
        int before = 0;
        int after = 0;
        for (ListDiff part : parts) {
            for (Run run : part.kept) {
                kept.add(new Run(before + run.before, after + run.after, run.length));
            }
            before += part.sizeBefore;
            after += part.sizeAfter;
        }
        return new ListDiff(kept, before, after);
    }

    /** Whether nothing is added or removed. */
    public boolean isEmpty() {
        return sizeBefore == sizeAfter && kept.stream().mapToInt(Run::length).sum() == sizeAfter;
    }

    /** The indexes of the removed elements in the old list, as a new set. */
    public BitSet removedIndexes() {
        BitSet indexes = new BitSet();
        forEachGap(Run::before, sizeBefore, indexes::set);
        return indexes;
    }

    /** The indexes of the added elements in the new list, as a new set. */
    public BitSet addedIndexes() {
        BitSet indexes = new BitSet();
        forEachAdded(indexes::set);
        return indexes;
    }

    /** The entries of the removed elements, out of a list that is parallel to the old one. */
    public <V> List<V> removed(List<V> parallel) {
        List<V> removed = new ArrayList<>();
        forEachGap(Run::before, sizeBefore, index -> removed.add(parallel.get(index)));
        return removed;
    }

    /** The entries of the added elements, out of a list that is parallel to the new one. */
    public <V> List<V> added(List<V> parallel) {
        List<V> added = new ArrayList<>();
        forEachAdded(index -> added.add(parallel.get(index)));
        return added;
    }

    /**
     * Turns a list that is parallel to the old one into an unmodifiable one that is parallel to the new one.
     *
     * @param compute gets the index of each added element, in ascending order, and must not return null
     */
    @SuppressWarnings("unchecked") // The array holds only values of V, and does not escape.
    public <V> List<V> carry(List<V> parallel, IntFunction<? extends V> compute) {
        return (List<V>) List.of(carry(parallel.toArray(), compute));
    }

    /** The same within the list, which may hold null. */
    public <V extends @Nullable Object> void carryInPlace(List<V> parallel, IntFunction<V> compute) {
        List<V> before = new ArrayList<>(parallel);
        parallel.clear();
        for (int at = 0; at <= kept.size(); at++) {
            Run run = at < kept.size() ? kept.get(at) : new Run(0, sizeAfter, 0);
            while (parallel.size() < run.after) {
                parallel.add(compute.apply(parallel.size()));
            }
            parallel.addAll(before.subList(run.before, run.before + run.length));
        }
    }

    /** The same for a set of indexes. */
    public BitSet carryBits(BitSet parallel, IntPredicate compute) {
        BitSet next = new BitSet();
        for (Run run : kept) {
            parallel.get(run.before, run.before + run.length).stream().forEach(index -> next.set(run.after + index));
        }
        forEachAdded(index -> next.set(index, compute.test(index)));
        return next;
    }

    /** The same for an array. */
    public <V> V[] carry(V[] parallel, IntFunction<? extends V> compute) {
        V[] next = copyKept(parallel, Arrays.copyOf(parallel, sizeAfter));
        forEachAdded(index -> next[index] = compute.apply(index));
        return next;
    }

    /** The same for numbers. */
    public int[] carryInts(int[] parallel, IntUnaryOperator compute) {
        int[] next = copyKept(parallel, new int[sizeAfter]);
        forEachAdded(index -> next[index] = compute.applyAsInt(index));
        return next;
    }

    /** The same for long numbers. */
    public long[] carryLongs(long[] parallel, IntToLongFunction compute) {
        long[] next = copyKept(parallel, new long[sizeAfter]);
        forEachAdded(index -> next[index] = compute.applyAsLong(index));
        return next;
    }

    private <A> A copyKept(A from, A to) {
        kept.forEach(run -> System.arraycopy(from, run.before, to, run.after, run.length));
        return to;
    }

    private void forEachAdded(IntConsumer action) {
        forEachGap(Run::after, sizeAfter, action);
    }

    private void forEachGap(ToIntFunction<Run> start, int size, IntConsumer action) {
        int index = 0;
        for (int at = 0; at <= kept.size(); at++) {
            int end = at < kept.size() ? start.applyAsInt(kept.get(at)) : size;
            while (index < end) {
                action.accept(index++);
            }
            index += at < kept.size() ? kept.get(at).length : 0;
        }
    }

    /** One comparison of two lists. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Search(Object[] one, Object[] other, boolean byIdentity) {

        ListDiff diff() {
            List<Run> kept = new ArrayList<>();
            for (Run run = nextRun(0, 0); run != null; run = nextRun(run.before + run.length, run.after + run.length)) {
                kept.add(run);
            }
            return new ListDiff(kept, one.length, other.length);
        }

        /** Reads ahead in both lists at the same pace, so the cost is that of what it skips. */
        private @Nullable Run nextRun(int from, int otherFrom) {
            if (from == one.length || otherFrom == other.length) {
                return null;
            }
            if (same(one[from], other[otherFrom])) {
                return runAt(from, otherFrom);
            }
            Map<Object, Integer> seen = byIdentity ? new IdentityHashMap<>() : new HashMap<>();
            Map<Object, Integer> otherSeen = byIdentity ? new IdentityHashMap<>() : new HashMap<>();
            for (int i = from, j = otherFrom; i < one.length || j < other.length; i++, j++) {
                if (i < one.length) {
                    Integer match = otherSeen.get(one[i]);
                    if (match != null) {
                        return runAt(i, match);
                    }
                    seen.putIfAbsent(one[i], i);
                }
                if (j < other.length) {
                    Integer match = seen.get(other[j]);
                    if (match != null) {
                        return runAt(match, j);
                    }
                    otherSeen.putIfAbsent(other[j], j);
                }
            }
            return null;
        }

        private Run runAt(int from, int otherFrom) {
            int most = Math.min(one.length - from, other.length - otherFrom);
            int length = 1;
            while (length < most && same(one[from + length], other[otherFrom + length])) {
                length++;
            }
            return new Run(from, otherFrom, length);
        }

        @SuppressWarnings("ReferenceEquality")
        private boolean same(Object element, Object another) {
            return element == another || (!byIdentity && element.equals(another));
        }
    }
}
