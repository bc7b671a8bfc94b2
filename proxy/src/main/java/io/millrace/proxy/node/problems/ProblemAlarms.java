package io.millrace.proxy.node.problems;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The events for the beginning and the end of one kind of problem.
 *
 * <p>Threading: one thread, but any for {@link #isOpen}. Limits: {@value #MAX_OPEN} open alarms, and one for all others.
 */
@NullMarked
final class ProblemAlarms {

    private static final int MAX_OPEN = 20;
    private static final Subject OTHERS = new Subject("node:problems", "further places");

    /** A problem that returns within this time must then stay away as long before its alarm ends. */
    private static final long FLAP_NANOS = TimeUnit.MINUTES.toNanos(2);

    /** The {@code pool} and {@code subject} of an event. */
    record Subject(String pool, String name) {}

    private record Open(long seenNanos, long holdNanos) {}

    private final Kind begins;
    private final Kind ends;
    private final Consumer<Change> events;
    private final Map<Subject, Open> open = new ConcurrentHashMap<>();
    private final Map<Subject, Long> endedNanos = new HashMap<>();

    ProblemAlarms(Kind begins, Kind ends, Consumer<Change> events) {
        this.begins = begins;
        this.ends = ends;
        this.events = events;
    }

    boolean isOpen(Transition event) {
        return event.kind() == begins && open.containsKey(new Subject(event.pool(), event.subject()));
    }

    void follow(List<Finding> findings, long nowNanos) {
        endedNanos.values().removeIf(ended -> nowNanos - ended > FLAP_NANOS);
        for (Finding finding : findings) {
            Subject subject =
                    open.size() < MAX_OPEN || open.containsKey(finding.subject()) ? finding.subject() : OTHERS;
            Open known = open.get(subject);
            long holdNanos = endedNanos.containsKey(subject) ? FLAP_NANOS : 0;
            open.put(subject, new Open(nowNanos, known == null ? holdNanos : known.holdNanos()));
            if (known == null) {
                record(
                        begins,
                        subject,
                        "ok",
                        "failing",
                        List.of(Cause.seen(finding.what()), Cause.seen(finding.advice())));
            }
        }
        open.forEach((subject, alarm) -> {
            if (nowNanos - alarm.seenNanos() > alarm.holdNanos()) {
                open.remove(subject);
                endedNanos.put(subject, nowNanos);
                record(ends, subject, "failing", "ok", List.of());
            }
        });
    }

    private void record(Kind kind, Subject subject, String before, String after, List<Cause> causes) {
        events.accept(new Change(kind, subject.pool(), subject.name(), before, after, causes, Times.UNKNOWN));
    }
}
