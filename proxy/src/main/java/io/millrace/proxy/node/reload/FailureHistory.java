package io.millrace.proxy.node.reload;

import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import io.millrace.proxy.traffic.listener.Listener;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The outcomes of each listener over the last minute. They are always kept, because any reload may be guarded.
 *
 * <p>Threading: any thread. Limits: {@value #SECONDS} counts for each listener.
 */
@NullMarked
final class FailureHistory {
    private static final int SECONDS = 60;

    private final Supplier<InForce> active;
    /** Newest first. */
    private Map<Listener, Deque<OutcomeSnapshot>> samples = Map.of();

    FailureHistory(Supplier<InForce> active) {
        this.active = active;
    }

    /** To be called once a second. */
    synchronized void sample() {
        Map<Listener, Deque<OutcomeSnapshot>> next = new HashMap<>();
        counts().forEach((listener, count) -> {
            Deque<OutcomeSnapshot> own = samplesOf(listener);
            own.addFirst(count);
            if (own.size() > SECONDS) {
                own.removeLast();
            }
            next.put(listener, own);
        });
        samples = next;
    }

    private Deque<OutcomeSnapshot> samplesOf(Listener listener) {
        Deque<OutcomeSnapshot> known = samples.get(listener);
        return known == null ? new ArrayDeque<>(List.of(OutcomeSnapshot.NONE)) : known;
    }

    /**
     * Returns a task that forgets what is counted from now until it runs. The failures of a change that was undone must
     * not excuse the next attempt.
     */
    synchronized Runnable mark() {
        Map<Listener, List<OutcomeSnapshot>> spans = new HashMap<>();
        counts().forEach((listener, now) ->
                spans.put(listener, samplesOf(listener).stream().map(now::minus).toList()));
        return () -> resume(spans);
    }

    private synchronized void resume(Map<Listener, List<OutcomeSnapshot>> spans) {
        Map<Listener, Deque<OutcomeSnapshot>> next = new HashMap<>();
        counts().forEach((listener, now) -> next.put(
                listener,
                spans.getOrDefault(listener, List.of(OutcomeSnapshot.NONE)).stream()
                        .map(now::minus)
                        .collect(Collectors.toCollection(ArrayDeque::new))));
        samples = next;
    }

    /** What a guard compares with, by listener name. */
    synchronized Map<String, GuardBaseline> baselines() {
        Map<String, GuardBaseline> baselines = new HashMap<>();
        counts().forEach((listener, now) -> baselines.put(
                listener.name(),
                new GuardBaseline(samplesOf(listener).stream().map(now::minus).toList())));
        return baselines;
    }

    /**
     * Starts to count from now. The supplier returns the counts so far, by listener name. They leave out bans, unless no other
     * client has been served when {@code patience} is over.
     */
    Supplier<Map<String, OutcomeSnapshot>> fromNow(Duration patience) {
        long startNanos = NanoClock.now();
        Map<Listener, ListenerCounts> start = new LinkedHashMap<>();
        active.get()
                .listeners()
                .forEach(bound -> start.put(bound.listener(), ListenerCounts.atStart(bound.listener())));
        return () -> {
            Map<String, ListenerCounts> since = new LinkedHashMap<>();
            start.forEach((listener, count) ->
                    since.put(listener.name(), ListenerCounts.atEnd(listener).minus(count)));
            boolean lockout = NanoClock.now() - startNanos >= patience.toNanos()
                    && since.values().stream().noneMatch(ListenerCounts::servedAnother);
            Map<String, OutcomeSnapshot> judged = new LinkedHashMap<>();
            since.forEach((name, count) -> judged.put(name, lockout ? count.outcomes() : count.withoutBans()));
            return judged;
        };
    }

    private Map<Listener, OutcomeSnapshot> counts() {
        Map<Listener, OutcomeSnapshot> counts = new LinkedHashMap<>();
        active.get()
                .listeners()
                .forEach(bound -> counts.put(
                        bound.listener(), ListenerCounts.atEnd(bound.listener()).withoutBans()));
        return counts;
    }
}
