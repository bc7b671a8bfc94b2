package io.millrace.healthcheck.slow;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Sorts requests into classes that can be compared: by their kind, and by what a trial would cost them. All rare kinds count
 * as one. Threading: immutable.
 */
@NullMarked
final class Kinds {
    static final int RARE = 0;

    private static final int MAX_COMMON = 16;
    private static final int MIN_SAMPLES = 4;

    record Key(int kind, Trial.Cost cost) {}

    private final Set<Integer> common;

    Kinds(Set<Integer> common) {
        this.common = common;
    }

    static Kinds of(List<Sample> samples) {
        Map<Integer, Integer> counts = new HashMap<>();
        samples.forEach(sample -> counts.merge(sample.kind, 1, Integer::sum));
        counts.values().removeIf(count -> count < Math.max(MIN_SAMPLES, samples.size() / MAX_COMMON));
        return new Kinds(counts.keySet());
    }

    Key key(int kind, Trial.Cost cost) {
        return new Key(common.contains(kind) ? kind : RARE, cost);
    }

    Map<Key, List<Sample>> sort(List<Sample> samples) {
        Map<Key, List<Sample>> classes = new LinkedHashMap<>();
        for (Sample sample : samples) {
            classes.computeIfAbsent(key(sample.kind, sample.cost), key -> new ArrayList<>())
                    .add(sample);
        }
        return classes;
    }
}
