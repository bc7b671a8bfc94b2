package io.millrace.proxy.lab.site;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What happened in a run, in milliseconds since its start. Threading: any thread. */
final class History {
    /** The time for which an event really lasted. */
    record Period(Kind kind, List<String> targets, long fromMillis, long untilMillis) {
        boolean overlaps(long from, long until) {
            return fromMillis <= until && from <= untilMillis;
        }

        @Override
        public String toString() {
            return "%7d..%-7d %s %s".formatted(fromMillis, untilMillis, kind, targets);
        }
    }

    /** The critical problems and warnings that a node listed. */
    record Status(String node, long atMillis, String problems) {}

    /** A request with a forged token. Its status is 0 if it got no response. */
    record Forgery(String node, long startMillis, long endMillis, int status) {}

    interface Step {
        void run() throws Exception;
    }

    final Instant start = Instant.now();
    final List<Period> periods = new CopyOnWriteArrayList<>();
    final ConcurrentLinkedQueue<Call> calls = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<Status> statuses = new ConcurrentLinkedQueue<>();
    final List<Forgery> forgeries = new CopyOnWriteArrayList<>();
    private final long startNanos = System.nanoTime();

    long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    void during(Kind kind, List<String> targets, Step step) throws Exception {
        long fromMillis = nowMillis();
        try {
            step.run();
        } finally {
            periods.add(new Period(kind, targets, fromMillis, nowMillis()));
        }
    }

    Stream<Period> of(String target, Kind... kinds) {
        return periods.stream()
                .filter(period ->
                        period.targets().contains(target) && List.of(kinds).contains(period.kind()));
    }

    boolean had(String target, long fromMillis, long untilMillis, Kind... kinds) {
        return of(target, kinds).anyMatch(period -> period.overlaps(fromMillis, untilMillis));
    }

    String describe() {
        return periods.stream()
                .sorted(Comparator.comparingLong(Period::fromMillis))
                .map(Period::toString)
                .collect(Collectors.joining("\n", "events, in ms since " + start + ":\n", ""));
    }

    /** Whether the node listed a matching problem in that time. */
    boolean listed(String node, String regex, long fromMillis, long untilMillis) {
        Predicate<String> names = Pattern.compile(regex).asPredicate();
        return statuses.stream()
                .anyMatch(status -> status.node().equals(node)
                        && fromMillis <= status.atMillis()
                        && status.atMillis() <= untilMillis
                        && names.test(status.problems()));
    }
}
