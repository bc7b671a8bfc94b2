package io.millrace.proxy.traffic.tap;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One request or connection as a tap sees it. Text from the network is masked and cut before it is kept. */
@NullMarked
public final class Capture {

    /** Where it came in. The address is that behind trusted proxies; null if the socket no longer has it. */
    public record Arrival(
            String listener,
            Spoken protocol,
            @Nullable InetAddress client,
            @Nullable String route,
            @Nullable String requestId) {}

    /** The target is in origin form. */
    public record RequestLine(String method, String host, String target) {
        public static RequestLine of(RequestHead head) {
            return new RequestLine(
                    Masking.text(head, head.methodStart(), head.methodEnd()),
                    Masking.text(head, head.hostStart(), head.hostEnd()),
                    Masking.path(Masking.text(head, head.pathStart(), head.targetEnd())));
        }
    }

    public record PolicyResult(
            String policy,
            String outcome,

            @JsonPropertyDescription("May be missing") @Nullable
            String reason) {}

    /** How it stands. It has a phase while it runs, and a result when it is over. */
    public record State(
            Course course,
            @Nullable String pool,
            @Nullable Endpoint endpoint,
            @Nullable String user,
            Ending.@Nullable Phase phase,
            @Nullable Result result) {
        /** The end of one that has reached no pool. */
        public static State refused(Course course, Result result) {
            return new State(course, null, null, null, null, result);
        }
    }

    /** The failure and the reason are those of the access log. The message explains them. */
    public record Result(
            Cause cause,
            @Nullable String failure,
            @Nullable String reason,
            @Nullable String message) {
        public Result(Cause cause, @Nullable String failure) {
            this(cause, failure, null, null);
        }
    }

    static final int MAX_STEPS = 64;

    private final Arrival arrival;
    private final long startNanos;
    private final boolean partial;
    private final List<PolicyResult> policies = new ArrayList<>();
    private final List<Timeline.Step> steps = new ArrayList<>();
    private final List<TapPoint.Observer> slowFor = new ArrayList<>();
    private @Nullable RequestLine line;
    private List<String> requestHeaders = List.of();
    private List<String> responseHeaders = List.of();
    private List<String> droppedHeaders = List.of();
    private int omittedSteps;
    private boolean keepsHeaders;
    private boolean closed;

    /** A partial capture lacks the policies and steps that came before it was made. */
    public Capture(Arrival arrival, @Nullable RequestLine line, long startNanos, boolean partial) {
        this.arrival = arrival;
        this.line = line;
        this.startNanos = startNanos;
        this.partial = partial;
    }

    void keepHeaders(@Nullable RequestHead head) {
        keepsHeaders = true;
        requestHeaders = head == null ? List.of() : Masking.headers(head);
    }

    public void response(ResponseHead head) {
        if (keepsHeaders && !closed) {
            responseHeaders = Masking.headers(head);
        }
    }

    public void policy(String policy, String outcome, @Nullable String reason) {
        if (policies.size() < MAX_STEPS && !closed) {
            policies.add(new PolicyResult(policy, outcome, reason));
        }
    }

    /** Keeps the first steps and the last one. */
    void add(Timeline.Step step) {
        if (steps.size() == MAX_STEPS) {
            steps.set(MAX_STEPS - 1, step);
            omittedSteps++;
        } else if (!closed) {
            steps.add(step);
        }
    }

    /** Returns true once for each tap. */
    boolean markSlow(TapPoint.Observer observer) {
        return !slowFor.contains(observer) && slowFor.add(observer);
    }

    /** Frees its contents, since a request may outlast the tap by hours. */
    void close() {
        closed = true;
        line = null;
        requestHeaders = List.of();
        responseHeaders = List.of();
        droppedHeaders = List.of();
        policies.clear();
        steps.clear();
        slowFor.clear();
    }

    public boolean closed() {
        return closed;
    }

    /** An estimate of its heap. */
    public int heldBytes() {
        return 512
                + (line == null ? 0 : line.target().length())
                + 128 * (steps.size() + requestHeaders.size() + responseHeaders.size() + droppedHeaders.size());
    }

    public Arrival arrival() {
        return arrival;
    }

    public @Nullable RequestLine line() {
        return line;
    }

    public long startNanos() {
        return startNanos;
    }

    public boolean partial() {
        return partial;
    }

    public List<PolicyResult> policies() {
        return policies;
    }

    public List<Timeline.Step> steps() {
        return steps;
    }

    public int omittedSteps() {
        return omittedSteps;
    }

    public List<String> requestHeaders() {
        return requestHeaders;
    }

    public List<String> responseHeaders() {
        return responseHeaders;
    }

    /** Entries of the form {@code name:reason}. */
    public List<String> droppedHeaders() {
        return droppedHeaders;
    }

    public void droppedHeaders(List<String> entries) {
        droppedHeaders = entries;
    }
}
