package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.ListDiff;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The latest report of a source. Taking the next one, and making a set of it, costs what has changed.
 *
 * <p>Threading: one thread at a time.
 */
@NullMarked
final class Report {

    private List<Instance> instances = List.of();

    /** How often each address is reported. */
    private final Map<InetSocketAddress, Integer> counts = new HashMap<>();

    private final Map<String, Integer> zones = new HashMap<>();

    /** How many instances have a weight that makes the whole set scale. */
    private int heavy;

    /** The report that {@link #lastSet} was made of; null if no part of that set can be taken over. */
    private @Nullable List<Instance> basis;

    private List<Instance> lastSet = List.of();

    List<Instance> instances() {
        return instances;
    }

    /** Takes the next report. Returns the instances of those addresses that it may have changed. */
    List<Instance> replace(List<Instance> next) {
        boolean wasUnique = isUnique();
        ListDiff diff = ListDiff.of(instances, next);
        List<Instance> added = diff.added(next);
        diff.removed(instances).forEach(each -> count(each, -1));
        added.forEach(each -> count(each, 1));
        instances = next;
        return wasUnique && isUnique() ? added : next;
    }

    private void count(Instance instance, int step) {
        counts.merge(instance.address(), step, Report::sum);
        zones.merge(instance.zone(), step, Report::sum);
        heavy += instance.weight() > EndpointSets.MAX_WEIGHT ? step : 0;
    }

    private static @Nullable Integer sum(Integer one, Integer other) {
        return one + other == 0 ? null : one + other;
    }

    int zoneCount() {
        return zones.size();
    }

    private boolean isUnique() {
        return counts.size() == instances.size();
    }

    /** As {@link EndpointSets#next}, sorted by address. */
    List<Instance> sortedSetAfter(List<Instance> before) {
        // Otherwise an instance that has changed can affect others.
        boolean independent = isUnique() && heavy == 0;
        lastSet = independent && basis != null && before.equals(lastSet)
                ? patch(before, basis)
                : EndpointSets.next(before, instances, true);
        basis = independent ? instances : null;
        return lastSet;
    }

    private List<Instance> patch(List<Instance> set, List<Instance> earlier) {
        ListDiff diff = ListDiff.of(earlier, instances);
        List<Instance> removed = diff.removed(earlier);
        // Each step moves the rest of the list.
        if (removed.size() > set.size() / 8) {
            return EndpointSets.next(set, instances, true);
        }
        List<Instance> next = new ArrayList<>(set);
        List<Instance> known = new ArrayList<>();
        for (Instance each : removed) {
            int at = Collections.binarySearch(next, each, EndpointSets.BY_ADDRESS);
            if (at >= 0) {
                known.add(next.remove(at));
            }
        }
        for (Instance each : EndpointSets.next(known, diff.added(instances), true)) {
            next.add(-1 - Collections.binarySearch(next, each, EndpointSets.BY_ADDRESS), each);
        }
        return List.copyOf(next);
    }
}
