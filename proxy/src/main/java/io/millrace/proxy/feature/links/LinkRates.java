package io.millrace.proxy.feature.links;

import io.millrace.proxy.net.egress.Link;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The bit rates of all links, from readings of their byte counters once a second. A sample has each link's total under
 * its name, and the parts of that total under {@link #partKey}.
 */
@NullMarked
final class LinkRates {

    static final int MAX_SAMPLES = 60;

    /** A rate spans two intervals, because a write into an empty socket buffer is much faster than the link. */
    private static final int INTERVALS_PER_RATE = 2;

    /** A pair of byte counts, or of bit rates. */
    record Traffic(long sent, long received) {
        static final Traffic NONE = new Traffic(0, 0);

        Traffic plus(Traffic other) {
            return new Traffic(sent + other.sent, received + other.received);
        }

        Traffic minus(Traffic other) {
            return new Traffic(Math.max(0, sent - other.sent), Math.max(0, received - other.received));
        }

        Traffic max(Traffic other) {
            return new Traffic(Math.max(sent, other.sent), Math.max(received, other.received));
        }
    }

    private static final int HOURS_KEPT = 24;
    private static final int SAMPLES_PER_HOUR = 3600;

    /** The samples of the last minute, and those with the peaks of each hour, oldest first. */
    record SavedRates(List<Map<String, Traffic>> samples, List<List<Map<String, Traffic>>> hours, long sampleCount) {}

    private record Direction(String link, boolean sent) {
        long rateIn(Map<String, Traffic> sample) {
            Traffic rates = sample.getOrDefault(link, Traffic.NONE);
            return sent ? rates.sent() : rates.received();
        }
    }

    private record Reading(Map<String, Traffic> bytes, long atNanos) {}

    private final Deque<Reading> readings = new ArrayDeque<>();
    private final Deque<Map<String, Traffic>> samples = new ArrayDeque<>();

    /** For each hour, newest last: the samples in which a link had its peak in one direction. */
    private final Deque<Map<Direction, Map<String, Traffic>>> hours = new ArrayDeque<>();

    private long sampleCount;

    /** Names the traffic on {@code link} of the zones whose links are {@code via}. */
    static String partKey(String link, List<String> via) {
        return link + " of " + via;
    }

    static Map<String, Traffic> readBytes(List<Link> links) {
        Map<String, Traffic> bytes = new HashMap<>();
        for (Link link : links) {
            Traffic total = Traffic.NONE;
            for (List<String> via : link.vias()) {
                Traffic part = new Traffic(link.sentBytes(via), link.receivedBytes(via));
                bytes.put(partKey(link.name(), via), part);
                total = total.plus(part);
            }
            bytes.put(link.name(), total);
        }
        return bytes;
    }

    void add(Map<String, Traffic> bytesByLink, long nowNanos) {
        Reading first = readings.size() < INTERVALS_PER_RATE ? readings.peekFirst() : readings.pollFirst();
        readings.addLast(new Reading(bytesByLink, nowNanos));
        if (first == null) {
            return;
        }
        double bitsPerByte = Byte.SIZE * 1e9 / Math.max(1, nowNanos - first.atNanos());
        Map<String, Traffic> rates = new HashMap<>();
        bytesByLink.forEach((link, now) -> {
            Traffic before = first.bytes().getOrDefault(link, now);
            rates.put(
                    link,
                    new Traffic(
                            Math.round(Math.max(0, now.sent() - before.sent()) * bitsPerByte),
                            Math.round(Math.max(0, now.received() - before.received()) * bitsPerByte)));
        });
        samples.addLast(rates);
        if (samples.size() > MAX_SAMPLES) {
            samples.removeFirst();
        }
        keepPeaks(rates);
    }

    private void keepPeaks(Map<String, Traffic> sample) {
        if (sampleCount++ % SAMPLES_PER_HOUR == 0) {
            hours.addLast(new HashMap<>());
            if (hours.size() > HOURS_KEPT) {
                hours.removeFirst();
            }
        }
        raisePeaks(sample);
    }

    private void raisePeaks(Map<String, Traffic> sample) {
        for (String link : sample.keySet()) {
            for (Direction direction : List.of(new Direction(link, true), new Direction(link, false))) {
                hours.getLast()
                        .merge(
                                direction,
                                sample,
                                (old, next) -> direction.rateIn(next) > direction.rateIn(old) ? next : old);
            }
        }
    }

    SavedRates save() {
        return new SavedRates(
                lastMinute(),
                hours.stream()
                        .map(hour -> hour.values().stream().distinct().toList())
                        .toList(),
                sampleCount);
    }

    /** Call it before the first reading. */
    void restore(SavedRates saved) {
        samples.addAll(saved.samples());
        for (List<Map<String, Traffic>> hour : saved.hours()) {
            hours.addLast(new HashMap<>());
            hour.forEach(this::raisePeaks);
        }
        sampleCount = saved.sampleCount();
    }

    /** The rates of all links at each instant of the last minute. */
    List<Map<String, Traffic>> lastMinute() {
        return List.copyOf(samples);
    }

    /** The same, and at the busiest instants of the last 24 hours. */
    List<Map<String, Traffic>> lastDay() {
        return Stream.concat(samples.stream(), hours.stream().flatMap(hour -> hour.values().stream()))
                .toList();
    }

    Traffic current(String link) {
        return samples.isEmpty() ? Traffic.NONE : samples.getLast().getOrDefault(link, Traffic.NONE);
    }

    Traffic peak(String link) {
        return samples.stream()
                .map(sample -> sample.getOrDefault(link, Traffic.NONE))
                .reduce(Traffic.NONE, Traffic::max);
    }
}
