package io.millrace.proxy.feature.otlp;

import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Rounds;
import io.opentelemetry.sdk.common.CompletableResultCode;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The calls of one collector, one after the other.
 *
 * <p>Threading: a thread of its own. Limits: a call takes {@value #CALL_SECONDS} s at most.
 */
final class Push {

    static final int CALL_SECONDS = 10;

    private static final Logger LOG = LoggerFactory.getLogger(Push.class);

    /** How long the last call may take when the node stops. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Failures are logged at most this often; all of them are counted. */
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final String what;
    private final String host;
    private final CallCounters calls;
    private final Export export;
    private final Rounds rounds;
    private long nextLogNanos = NanoClock.now();

    Push(String what, OtlpConfig to, CallCounters calls, Export export) {
        this.what = what;
        this.host = to.url().getHost();
        this.calls = calls;
        this.export = export;
        this.rounds = new Rounds(
                "millrace-otlp-" + what, to.interval().toNanos(), to.interval().toNanos(), this::call);
        rounds.start();
    }

    private boolean call() {
        return export.tell(this::succeeds);
    }

    /** Has the next call be made at once. */
    void wake() {
        rounds.wake();
    }

    /** Counts the result of one request. */
    private boolean succeeds(CompletableResultCode result) {
        boolean taken = result.isSuccess();
        (taken ? calls.taken() : calls.failed()).increment();
        if (!taken && !rounds.ending() && NanoClock.now() - nextLogNanos >= 0) {
            nextLogNanos = NanoClock.now() + LOG_INTERVAL_NANOS;
            Throwable failure = result.getFailureThrowable();
            String reason = failure == null || failure.getCause() == null
                    ? "unknown error"
                    : failure.getCause().getMessage();
            LOG.warn("the collector {} does not take {}: {}", host, what, reason);
        }
        return taken;
    }

    void end() {
        rounds.end(GRACE_NANOS);
        export.close();
    }
}
