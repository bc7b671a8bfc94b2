package io.millrace.proxy.feature.drill;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the start, the alarms and the end of drills to the node's journal. Their pool is {@code drill:NAME}. */
@NullMarked
final class DrillEvents {

    private static final int MAX_TARGETS = 10;

    private final NodeHealth health;

    DrillEvents(NodeHealth health) {
        this.health = health;
    }

    void started(Drill drill) {
        record(Kind.DRILL_STARTED, drill, drill.id(), "none", state(drill), who(drill), "fails " + what(drill));
    }

    /** The alarm that lasts as long as a hold. */
    void holding(Drill drill) {
        String what = "holds " + what(drill) + " until it is stopped";
        record(Kind.DRILL_ALARM, drill, drill.id(), "none", state(drill), who(drill), what);
    }

    private static String what(Drill drill) {
        List<?> targets = drill.plan().fail();
        return targets.stream().limit(MAX_TARGETS).map(Object::toString).collect(Collectors.joining(", "))
                + (targets.size() > MAX_TARGETS ? " and " + (targets.size() - MAX_TARGETS) + " more" : "");
    }

    private static String who(Drill drill) {
        return (drill.forced() ? "forced" : "started") + " on node " + drill.node() + " by " + drill.origin();
    }

    /** A timed drill would have been aborted. */
    void alarm(Drill drill, DrillEnd.Reason reason, String detail) {
        record(Kind.DRILL_ALARM, drill, word(reason), state(drill), state(drill), detail, "a hold is not rolled back");
    }

    void ended(Drill drill, DrillEnd end) {
        record(
                Kind.DRILL_ENDED,
                drill,
                drill.id(),
                state(drill),
                word(end.reason()),
                end.detail(),
                "ended on node " + end.node());
    }

    /** Whether an event is an alarm of the running drill. Alertmanager alerts resolve when it is not. */
    static boolean isOpenAlarm(Transition event, @Nullable Drill running) {
        return event.kind() == Kind.DRILL_ALARM
                && running != null
                && running.plan().name().equals(event.drill());
    }

    private static String state(Drill drill) {
        return drill.hold() ? "holding" : "running";
    }

    private static String word(DrillEnd.Reason reason) {
        return reason.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private void record(
            Kind kind, Drill drill, String subject, String before, String after, String cause, String more) {
        String name = drill.plan().name();
        List<Cause> causes = List.of(Cause.ofDrill(name, cause), Cause.seen(more));
        Change change = new Change(kind, "drill:" + name, subject, before, after, causes, Times.UNKNOWN);
        health.wire().loop().execute(() -> health.journal().record(change, NanoClock.now()));
    }
}
