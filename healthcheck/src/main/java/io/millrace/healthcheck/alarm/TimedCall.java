package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.alarm.Calling.Answer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A single call with a timeout. */
@NullMarked
final class TimedCall {

    private static final Logger LOG = LoggerFactory.getLogger(TimedCall.class);

    private TimedCall() {}

    /**
     * Starts a call. Completing the result early cancels it.
     *
     * @param call starts the call and returns what cancels it, like {@link Calling#call}
     */
    static CompletableFuture<Answer> start(
            Alarm alarm, Function<Consumer<Answer>, Runnable> call, Duration timeout, AlarmThread thread) {
        CompletableFuture<Answer> result = new CompletableFuture<>();
        try {
            Runnable cancelCall = call.apply(result::complete);
            Runnable cancelTimer = thread.later(
                    () -> result.complete(Answer.later("timed out").namingProxy(alarm.call())), timeout.toNanos());
            var unused = result.thenRun(() -> {
                cancelTimer.run();
                cancelCall.run();
            });
        } catch (RuntimeException e) {
            LOG.error("an alarm call failed to start", e);
            result.complete(Answer.never("internal error"));
        }
        return result;
    }
}
