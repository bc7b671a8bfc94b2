package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.alarm.Calling.Answer;
import io.millrace.healthcheck.alarm.OpenProblems.Problem;
import io.millrace.healthcheck.event.Transition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An alarm that keeps the alerts in an Alertmanager equal to the open problems.
 *
 * <p>Why: Alertmanager wants state, not events. Every call carries all firing alerts and the newly resolved ones, so
 * no queue is needed, and neither the rate limit nor a failed call can lose a change.
 * <br>Threading: the methods of {@link Notifier} and {@link #wake} on any thread; the rest on the alarm thread.
 */
@NullMarked
final class AlertmanagerNotifier implements Notifier {

    /** A quarter of an alert's lifetime, so that alerts outlast a few failed calls. */
    static final long RESEND_NANOS = AlertmanagerProtocol.LIFETIME.toNanos() / 4;

    private static final Logger LOG = LoggerFactory.getLogger(AlertmanagerNotifier.class);

    /** An alert that Alertmanager may have, and when it was last sent as firing. */
    private record Raised(Transition event, long sentNanos) {}

    private final Alarm alarm;
    private final AlertmanagerProtocol protocol;
    private final BiFunction<String, Consumer<Answer>, Runnable> post;
    private final OpenProblems problems;
    private final AlarmThread thread;
    private final LongSupplier nanoClock;
    private final IntToLongFunction backoffNanos;
    private final long spacingNanos;

    private final LongAdder sent = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final LongAdder retried = new LongAdder();
    private final LongAdder dropped = new LongAdder();

    /** Set from the moment a round is scheduled until its call and the pause after it are over. */
    private final AtomicBoolean busy = new AtomicBoolean();

    private volatile boolean woken;
    private volatile boolean stopped;
    private volatile CompletableFuture<Answer> call = CompletableFuture.completedFuture(Answer.TAKEN);

    private final Map<Problem, Raised> raised = new HashMap<>();
    private Runnable cancelResend = () -> {};
    private boolean resendDue;
    private int failures;

    /** @param post sends a request body, like {@link WebhookCalling#post} */
    AlertmanagerNotifier(
            Alarm alarm,
            AlertmanagerProtocol protocol,
            BiFunction<String, Consumer<Answer>, Runnable> post,
            OpenProblems problems,
            AlarmThread thread,
            LongSupplier nanoClock,
            IntToLongFunction backoffNanos) {
        this.alarm = alarm;
        this.protocol = protocol;
        this.post = post;
        this.problems = problems;
        this.thread = thread;
        this.nanoClock = nanoClock;
        this.backoffNanos = backoffNanos;
        this.spacingNanos = TimeUnit.MINUTES.toNanos(1) / alarm.callsPerMinute();
    }

    @Override
    public Alarm alarm() {
        return alarm;
    }

    @Override
    public AlarmCounts counts() {
        return new AlarmCounts(sent.sum(), failed.sum(), retried.sum(), 0, dropped.sum());
    }

    @Override
    public void onTransition(Transition transition) {
        if (transition.kind().trouble()
                && alarm.kinds().contains(transition.kind())
                && !problems.contains(transition)) {
            dropped.increment();
        }
        wake();
    }

    /** Compares the open problems with what was sent, as soon as the rate limit allows. */
    void wake() {
        woken = true;
        if (busy.compareAndSet(false, true)) {
            thread.later(this::round, 0);
        }
    }

    private void round() {
        woken = false;
        Map<Problem, Transition> firing = problems.refresh();
        if (stopped) {
            return;
        }
        firing.keySet().removeIf(key -> !alarm.kinds().contains(key.kind()));
        long nowNanos = nanoClock.getAsLong();
        // Alertmanager has expired these by itself; this bounds the table while it is unreachable.
        raised.values().removeIf(alert -> nowNanos - alert.sentNanos() > AlertmanagerProtocol.LIFETIME.toNanos());
        if (firing.keySet().equals(raised.keySet()) && (firing.isEmpty() || !resendDue)) {
            failures = 0;
            idle();
            return;
        }
        List<Message> resolved = raised.entrySet().stream()
                .filter(entry -> !firing.containsKey(entry.getKey()))
                .map(entry -> message(entry.getValue().event()))
                .toList();
        firing.forEach((key, event) -> raised.put(key, new Raised(event, nowNanos)));
        String body = protocol.body(firing.values().stream().map(this::message).toList(), resolved);
        cancelResend.run();
        call = TimedCall.start(alarm, answer -> post.apply(body, answer), alarm.timeout(), thread);
        var unused = call.thenAccept(answer -> thread.later(() -> answered(answer, firing), 0));
        if (stopped) {
            stop();
        }
    }

    private Message message(Transition event) {
        return new Message(alarm.name(), event, 0);
    }

    private void answered(Answer answer, Map<Problem, Transition> firing) {
        if (stopped) {
            return;
        }
        resendDue = !answer.taken();
        if (answer.taken()) {
            sent.increment();
            raised.keySet().retainAll(firing.keySet());
        } else if (answer.worthRetry() && failures < alarm.retries()) {
            retried.increment();
            thread.later(this::round, Math.max(backoffNanos.applyAsLong(++failures), answer.retryAfterNanos()));
            return;
        } else {
            failed.increment();
            LOG.warn(
                    "alarm {}: Alertmanager did not accept the alerts in {} call(s): {}",
                    alarm.name(),
                    failures + 1,
                    answer.why());
        }
        failures = 0;
        cancelResend = thread.later(this::resend, RESEND_NANOS);
        thread.later(this::idle, Math.max(spacingNanos, answer.retryAfterNanos()));
    }

    private void resend() {
        resendDue = true;
        wake();
    }

    private void idle() {
        busy.set(false);
        if (woken) {
            wake();
        }
    }

    @Override
    public void stop() {
        stopped = true;
        call.complete(Answer.never("stopped"));
    }
}
