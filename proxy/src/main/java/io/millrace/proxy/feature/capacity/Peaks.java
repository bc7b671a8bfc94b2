package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.config.value.Workload.Measure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The highest loads of the last 24 hours, by key. Time counts in whole hours, so a peak lasts 24 to 25 hours.
 *
 * <p>Threading: one thread at a time. Limits: {@value #MAX_KEYS} keys, each with at most one value per hour and measure.
 */
@NullMarked
final class Peaks {
    static final int MAX_KEYS = 65_536;
    private static final int HOURS = 24;

    /** The highest amount of one measure in one hour since the epoch. */
    record Peak(String key, Measure measure, int hour, double amount) {}

    /** No entry of a list is both older and lower than another of its measure. */
    private final Map<String, List<Peak>> byKey = new HashMap<>();

    private long changes;

    /** The hour in which all peaks are known to be valid; -1 for none. */
    private int validInHour = -1;

    static int hour(long epochMillis) {
        return (int) TimeUnit.MILLISECONDS.toHours(epochMillis);
    }

    void record(String key, Workload load, long nowMillis) {
        for (Measure measure : Measure.values()) {
            if (load.amount(measure) != null) {
                merge(new Peak(key, measure, hour(nowMillis), load.amountOrZero(measure)), nowMillis);
            }
        }
    }

    /** Adds a peak unless it has expired. Adding it again changes nothing. */
    void merge(Peak peak, long nowMillis) {
        if (expired(peak, nowMillis) || (byKey.size() == MAX_KEYS && !byKey.containsKey(peak.key()))) {
            return;
        }
        List<Peak> known = byKey.computeIfAbsent(peak.key(), key -> new ArrayList<>());
        if (known.stream().noneMatch(other -> outlasts(other, peak))) {
            known.removeIf(other -> outlasts(peak, other));
            known.add(peak);
            validInHour = validInHour == hour(nowMillis) ? validInHour : -1;
            changes++;
        }
    }

    private static boolean outlasts(Peak one, Peak other) {
        return one.measure() == other.measure() && one.hour() >= other.hour() && one.amount() >= other.amount();
    }

    /* A peak from the future, after the clock was set back, would otherwise last until the clock catches up. */
    private static boolean expired(Peak peak, long nowMillis) {
        return Math.abs((long) hour(nowMillis) - peak.hour()) > HOURS;
    }

    /** Forgets what has expired. */
    void expire(long nowMillis) {
        if (validInHour == hour(nowMillis)) {
            return;
        }
        validInHour = hour(nowMillis);
        byKey.values().forEach(peaks -> peaks.removeIf(peak -> expired(peak, nowMillis)));
        byKey.values().removeIf(List::isEmpty);
    }

    void clear() {
        byKey.clear();
        changes++;
    }

    /** Grows with every new peak. */
    long changes() {
        return changes;
    }

    /** The peaks of the keys that begin with {@code prefix}, by the rest of the key. */
    Map<String, Workload> byName(String prefix) {
        Map<String, Workload> found = new HashMap<>();
        for (Peak peak : highest()) {
            if (peak.key().startsWith(prefix)) {
                found.merge(
                        peak.key().substring(prefix.length()),
                        Workload.of(measure -> measure == peak.measure() ? (Double) peak.amount() : null),
                        Workload::max);
            }
        }
        return found;
    }

    /** The highest peak of each key and measure. */
    List<Peak> highest() {
        List<Peak> highest = new ArrayList<>();
        for (List<Peak> peaks : byKey.values()) {
            peaks.stream()
                    .filter(peak -> peaks.stream()
                            .noneMatch(other -> other.measure() == peak.measure() && other.amount() > peak.amount()))
                    .forEach(highest::add);
        }
        return highest;
    }

    List<Peak> all() {
        return byKey.values().stream().flatMap(List::stream).toList();
    }
}
