package io.millrace.proxy.config.value;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * The difference between two lists, by identity. It never reads the elements of their common start and end, each of
 * which would be a cache miss.
 *
 * @param head the length of the common start
 * @param tail the length of the common end
 */
@NullMarked
@SuppressWarnings("ReferenceEquality") // Unchanged elements are the same objects.
public record ListChange<T>(List<T> before, List<T> after, int head, int tail) {

    public static <T> ListChange<T> of(List<T> before, List<T> after) {
        Object[] one = before.toArray();
        Object[] other = after.toArray();
        int common = Math.min(one.length, other.length);
        int head = 0;
        while (head < common && one[head] == other[head]) {
            head++;
        }
        int tail = 0;
        while (tail < common - head && one[one.length - 1 - tail] == other[other.length - 1 - tail]) {
            tail++;
        }
        return new ListChange<>(before, after, head, tail);
    }

    /** Treats no start or end as common. */
    public static <T> ListChange<T> whole(List<T> before, List<T> after) {
        return new ListChange<>(before, after, 0, 0);
    }

    /** The part that may differ, of either list or of a list parallel to it. */
    public <V> List<V> middle(List<V> list) {
        return list.subList(head, list.size() - tail);
    }

    /** Turns a list parallel to {@code before} into one parallel to {@code after}, by computing its middle. */
    public <V> List<V> splice(List<V> parallel, Function<T, V> compute) {
        List<V> next = new ArrayList<>(parallel);
        middle(next).clear();
        next.addAll(head, middle(after).stream().map(compute).toList());
        return next;
    }

    public List<T> added() {
        return surplus(after, before);
    }

    public List<T> removed() {
        return surplus(before, after);
    }

    private List<T> surplus(List<T> list, List<T> other) {
        Object[] own = middle(list).toArray();
        Object[] others = middle(other).toArray();
        IdentityHashMap<Object, Integer> counts = new IdentityHashMap<>();
        for (int i = 0; i < others.length; i++) {
            if (i >= own.length || own[i] != others[i]) {
                counts.merge(others[i], 1, Integer::sum);
            }
        }
        List<T> surplus = new ArrayList<>();
        for (int i = 0; i < own.length; i++) {
            if ((i >= others.length || own[i] != others[i]) && counts.merge(own[i], -1, Integer::sum) < 0) {
                surplus.add(list.get(head + i));
            }
        }
        return surplus;
    }
}
