package io.millrace.proxy.traffic.tap;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Worker;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Adds attempts and waits to a {@link Capture}. A cache fetch or a subrequest has its own, for its client's capture. */
@NullMarked
public final class Timeline {

    /** An attempt at an endpoint, or a wait. */
    public record StepReport(
            @JsonPropertyDescription(
                    "attempt, or a wait: request_body, queue, connect_retry, retry_budget, first_check or cache_fill")
            String kind,

            @JsonPropertyDescription("cache or auth; missing for the client's own request") @Nullable
            String by,

            String pool,

            @JsonPropertyDescription("Missing for a wait") @Nullable
            String endpoint,

            @JsonPropertyDescription("Since the request began")
            double startMs,

            double durationMs,

            @JsonPropertyDescription("Missing without a connection") @Nullable
            Double connectMs,

            @JsonPropertyDescription("Missing without a response") @Nullable
            Integer status,

            @JsonPropertyDescription("Missing if there was none") @Nullable
            String failure,

            boolean finished,

            @JsonPropertyDescription(
                    "True for an attempt that tests another endpoint than the usual one; otherwise missing")
            @Nullable
            Boolean trial,

            @JsonPropertyDescription("Missing if the endpoint sent none") @Nullable
            Integer grpcStatus) {}

    /** A step that may still change. */
    public final class Step {
        private final String kind;
        private final String pool;
        private final @Nullable Endpoint endpoint;
        private final long startNanos = worker.nowNanos();
        private long connectNanos = -1;
        private long durationNanos = -1;
        private int status;
        private int grpcStatus = -1;
        private final boolean trial;
        private @Nullable String failure;

        private Step(String kind, String pool, @Nullable Endpoint endpoint, boolean trial) {
            this.trial = trial;
            this.kind = kind;
            this.pool = pool;
            this.endpoint = endpoint;
        }

        public String pool() {
            return pool;
        }

        public @Nullable Endpoint endpoint() {
            return endpoint;
        }

        public StepReport report(long nowNanos) {
            return new StepReport(
                    kind,
                    by,
                    pool,
                    endpoint == null ? null : address(endpoint),
                    millis(startNanos - capture.startNanos()),
                    millis(durationNanos < 0 ? nowNanos - startNanos : durationNanos),
                    connectNanos < 0 ? null : millis(connectNanos),
                    status == 0 ? null : status,
                    failure,
                    durationNanos >= 0,
                    trial ? true : null,
                    grpcStatus < 0 ? null : grpcStatus);
        }
    }

    private final Worker worker;
    private final Capture capture;
    private final @Nullable String by;
    private @Nullable Step current;

    Timeline(Worker worker, Capture capture, @Nullable String by) {
        this.worker = worker;
        this.capture = capture;
        this.by = by;
    }

    /** Milliseconds with three decimals. */
    public static double millis(long nanos) {
        return TimeUnit.NANOSECONDS.toMicros(nanos) / 1000.0;
    }

    /** As the access log has it. */
    public static String address(Endpoint endpoint) {
        return new String(endpoint.addressText(), StandardCharsets.UTF_8);
    }

    public Capture capture() {
        return capture;
    }

    /** The timeline of a request that {@code sender} makes for this client. */
    public Timeline branch(String sender) {
        return new Timeline(worker, capture, sender);
    }

    public void attempt(Pool pool, Endpoint endpoint, boolean trial) {
        begin(new Step("attempt", pool.name(), endpoint, trial));
    }

    /** A wait that is renewed, as by polling, stays one step. */
    public void waitFor(String kind, Pool pool) {
        if (current == null || !current.kind.equals(kind)) {
            begin(new Step(kind, pool.name(), null, false));
        }
    }

    private void begin(Step next) {
        finish(null);
        current = next;
        capture.add(next);
    }

    public void connected() {
        if (current != null) {
            current.connectNanos = worker.nowNanos() - current.startNanos;
        }
    }

    public void responded(int status, int grpcStatus) {
        if (current != null) {
            current.status = status;
            current.grpcStatus = grpcStatus;
        }
    }

    /** Ends the current step, if there is one. */
    public void finish(@Nullable String failure) {
        if (current != null) {
            current.durationNanos = worker.nowNanos() - current.startNanos;
            current.failure = failure;
            current = null;
        }
    }
}
