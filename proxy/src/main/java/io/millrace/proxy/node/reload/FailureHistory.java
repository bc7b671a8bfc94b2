package io.millrace.proxy.node.reload;

import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.traffic.listener.Listener;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The failure counts of each listener over the last minute. They are always kept, because any reload may be guarded.
 *
 * <p>Threading: any thread. Limits: {@value #SECONDS} counts for each listener.
 */
@NullMarked
final class FailureHistory {
    private static final int SECONDS = 60;
    /** The spans before a reload, in samples, besides the whole history. */
    private static final int[] SPANS = {15, 5, 2, 1};

    private final Supplier<InForce> active;
    /** Newest first. */
    private Map<Listener, Deque<FailureCount>> samples = Map.of();

    FailureHistory(Supplier<InForce> active) {
        this.active = active;
    }

    /** To be called once a second. */
    synchronized void sample() {
        Map<Listener, Deque<FailureCount>> next = new HashMap<>();
        counts().forEach((listener, count) -> {
            Deque<FailureCount> own = samplesOf(listener);
            own.addFirst(count);
            if (own.size() > SECONDS) {
                own.removeLast();
            }
            next.put(listener, own);
        });
        samples = next;
    }

    private Deque<FailureCount> samplesOf(Listener listener) {
        Deque<FailureCount> known = samples.get(listener);
        return known == null ? new ArrayDeque<>(List.of(FailureCount.NONE)) : known;
    }

    /**
     * Returns a task that forgets what is counted from now until it runs. The failures of a change that was undone must
     * not excuse the next attempt.
     */
    synchronized Runnable mark() {
        Map<Listener, List<FailureCount>> spans = new HashMap<>();
        counts().forEach((listener, now) ->
                spans.put(listener, samplesOf(listener).stream().map(now::minus).toList()));
        return () -> resume(spans);
    }

    private synchronized void resume(Map<Listener, List<FailureCount>> spans) {
        Map<Listener, Deque<FailureCount>> next = new HashMap<>();
        counts().forEach((listener, now) -> next.put(
                listener,
                spans.getOrDefault(listener, List.of(FailureCount.NONE)).stream()
                        .map(now::minus)
                        .collect(Collectors.toCollection(ArrayDeque::new))));
        samples = next;
    }

    /** What a guard compares with, by listener name. */
    synchronized Map<String, FailureCount> baselines() {
        Map<String, FailureCount> baselines = new HashMap<>();
        counts().forEach((listener, now) -> {
            List<FailureCount> earlier = List.copyOf(samplesOf(listener));
            List<FailureCount> spans = IntStream.concat(IntStream.of(SECONDS), IntStream.of(SPANS))
                    .mapToObj(span -> now.since(earlier.get(Math.min(span, earlier.size()) - 1)))
                    .toList();
            baselines.put(listener.name(), GuardRule.baseline(spans));
        });
        return baselines;
    }

    /** Starts to count from now. The supplier returns the counts so far, by listener name. */
    Supplier<Map<String, FailureCount>> fromNow() {
        Map<Listener, FailureCount> start = counts();
        return () -> {
            Map<String, FailureCount> since = new LinkedHashMap<>();
            start.forEach((listener, count) ->
                    since.put(listener.name(), FailureCount.of(listener).since(count)));
            return since;
        };
    }

    private Map<Listener, FailureCount> counts() {
        Map<Listener, FailureCount> counts = new LinkedHashMap<>();
        active.get().listeners().forEach(bound -> counts.put(bound.listener(), FailureCount.of(bound.listener())));
        return counts;
    }
}
