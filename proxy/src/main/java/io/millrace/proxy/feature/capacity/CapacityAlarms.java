package io.millrace.proxy.feature.capacity;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.feature.capacity.Prediction.Carried;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Turns successive {@link CapacityCheck}s into events. An answer counts when two checks in a row give it, so that one
 * refused connection raises no alarm.
 *
 * <p>Threading: one thread. Limits: {@value #MAX_OPEN} open alarms; further ones wait for room.
 */
@NullMarked
public final class CapacityAlarms {
    private static final int MAX_OPEN = 100;
    private static final String POOL = "capacity";
    private static final String WITHOUT_LOSS = "peak demand";

    /** Endpoints need some health checks to return after a drill. An answer that is still no after this is real. */
    static final int CHECKS_AFTER_DRILL = 60;

    /** By subject, the drill during which the alarm was raised; empty for none. */
    private final Map<String, String> open = new ConcurrentHashMap<>();

    private Map<String, List<String>> lastShort = Map.of();
    private long checksWithoutDrill;

    /**
     * Returns the events that follow from the next check.
     *
     * @param check null if no capacity is declared or learned
     * @param drill the name of the running drill, which marks the events
     */
    public List<Change> next(@Nullable CapacityCheck check, @Nullable String drill) {
        Map<String, List<String>> nowShort = new LinkedHashMap<>();
        Map<String, Carried> answers = new HashMap<>();
        if (check != null) {
            answers.put(WITHOUT_LOSS, Carried.YES);
            nowShort.put(WITHOUT_LOSS, check.overloads());
            check.losses().forEach(loss -> {
                answers.put(loss.name(), loss.carried());
                nowShort.put(loss.name(), loss.findings());
            });
            nowShort.values().removeIf(List::isEmpty);
        }
        List<Change> events = new ArrayList<>();
        for (String subject : List.copyOf(open.keySet())) {
            if (!nowShort.containsKey(subject) && !lastShort.containsKey(subject)) {
                String answer =
                        answers.getOrDefault(subject, Carried.UNKNOWN).name().toLowerCase(Locale.ROOT);
                String cause = answer.equals("yes") ? "the load would be carried again" : "no overload is predicted";
                events.add(event(Kind.CAPACITY_RESTORED, subject, "no", answer, List.of(cause), open.remove(subject)));
            }
        }
        checksWithoutDrill = drill == null ? checksWithoutDrill + 1 : 0;
        if (checksWithoutDrill >= CHECKS_AFTER_DRILL) {
            // An alarm that has outlived its drill is raised again without the mark.
            open.entrySet()
                    .removeIf(alarm -> !alarm.getValue().isEmpty()
                            && nowShort.containsKey(alarm.getKey())
                            && lastShort.containsKey(alarm.getKey()));
        }
        nowShort.forEach((subject, findings) -> {
            if (lastShort.containsKey(subject) && !open.containsKey(subject) && open.size() < MAX_OPEN) {
                open.put(subject, drill == null ? "" : drill);
                String condition = subject.equals(WITHOUT_LOSS) ? "at peak demand, " : "without " + subject + ", ";
                List<String> causes = findings.stream().map(condition::concat).toList();
                events.add(event(Kind.CAPACITY_SHORT, subject, "yes", "no", causes, drill));
            }
        });
        lastShort = nowShort;
        return events;
    }

    /** Whether the event raised an alarm that has not ended. Threading: any thread. */
    public boolean isOpen(Transition event) {
        return event.kind() == Kind.CAPACITY_SHORT && open.containsKey(event.subject());
    }

    private static Change event(
            Kind kind, String subject, String before, String after, List<String> words, @Nullable String drill) {
        List<Cause> causes = words.stream()
                .map(cause -> drill == null || drill.isEmpty() ? Cause.seen(cause) : Cause.ofDrill(drill, cause))
                .toList();
        return new Change(kind, POOL, subject, before, after, causes, Times.UNKNOWN);
    }
}
