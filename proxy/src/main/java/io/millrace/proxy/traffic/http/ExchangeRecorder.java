package io.millrace.proxy.traffic.http;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.backend.overload.RequestKinds;
import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.ConnectFailure;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.stats.trace.Span;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.accesslog.LoggedRequest;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.log.TrafficDebug;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.tap.Capture;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.time.InstantSource;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Records what happens in an {@link Exchange}: its metrics, its trace span and its line in the access log.
 *
 * <p>Threading: the worker of the client's connection. Reused for each request.
 */
@NullMarked
final class ExchangeRecorder {

    private record Attempted(Endpoint endpoint, int tier) {}

    private static final InstantSource WALL_CLOCK = WallClock.source();

    final RequestOutcome outcome;

    private final HttpWorker http;
    private final Worker worker;
    private final HttpCounters counters;
    private final ExchangeTap tap;
    private final Course course = new Course();
    private Marks marks = new Marks();
    /** Whether a fetch has the marks too, so that the next request needs its own. */
    private boolean marksShared;
    /** Whether this is a {@link Fetch}. The requests that wait for it count its failure, unless they get a stale response. */
    private boolean fetch;

    private @Nullable AffinityOutcome affinity;

    private @Nullable HttpSettings settings;
    private @Nullable Client client;
    private @Nullable AccessRecord record;
    private @Nullable Pool pool;
    private @Nullable Endpoint endpoint;

    /** The last attempt of a fetch, for its client's log. The endpoint may have left {@link #pool} since. */
    private @Nullable Attempted attempted;

    private String ending = Ending.COMPLETE;
    private @Nullable String failure;
    private @Nullable String message;

    /** A detail that applies if the request ends with {@link #reasonOf}, or, if that is null, with a policy's response. */
    private @Nullable String reason;

    private @Nullable Failure reasonOf;

    /** Null if the request keeps the ID of a trusted proxy, or has none. */
    private @Nullable RequestId ownId;

    /** False once the request has failed: the text of an error does not count as bytes sent. */
    private boolean countsBytes;

    ExchangeRecorder(HttpWorker http, HttpCounters counters, DownstreamStream downstream, ExchangeTap tap) {
        this.tap = tap;
        this.outcome = new RequestOutcome(counters.outcomes(), downstream);
        this.http = http;
        this.worker = http.worker();
        this.counters = counters;
    }

    /** Starts a request. Returns its log record, or null if nothing needs one. */
    @Nullable
    AccessRecord begin(
            RoutePlan plan,
            RequestHead head,
            HttpSettings current,
            boolean trusted,
            Client from,
            DownstreamStream downstream,
            long nowNanos) {
        counters.exchanges().increment();
        settings = current;
        client = from;
        pool = null;
        endpoint = null;
        ending = Ending.COMPLETE;
        failure = null;
        message = null;
        explain(null, null);
        countsBytes = true;
        course.begin(plan.tally(), downstream.arrivedNanos(nowNanos), nowNanos);
        outcome.begin(plan.tally(), RequestKinds.bitOf(RequestSampling.kind(head)), nowNanos);
        if (marksShared) {
            marks = new Marks();
            marksShared = false;
        }
        ownId = null;
        if (current.forwarded().config().requestId()) {
            marks.id().renew(worker.random());
            ownId = current.forwarded().keepsRequestId(head, trusted) ? null : marks.id();
        }
        if (current.tracing() == null) {
            marks.noTrace();
        } else {
            marks.newTrace().begin(head, current.tracing(), trusted, worker.random());
        }
        if (current.accessLog() != null || plan.needsRecord()) {
            record = http.takeRecord();
            record.begin(from, downstream.spoken(), course);
            record.route(plan.label());
            keepRequest(record, head, current, trusted);
        }
        return record;
    }

    /** Starts the one request of a {@link Fetch}, which has the ID and the trace of its client's request. */
    void beginFetch(RoutePlan plan, ExchangeRecorder of, long nowNanos) {
        fetch = true;
        client = of.client;
        marks = of.marks;
        of.marksShared = true;
        countsBytes = true;
        course.begin(plan.tally(), nowNanos, nowNanos);
    }

    /** Takes what the access log says about the backend from the request's own fetch. */
    void adopt(ExchangeRecorder ofFetch) {
        pool(requireNonNull(ofFetch.pool));
        course.adopt(ofFetch.course);
        explain(ofFetch.reasonOf, ofFetch.reason);
        if (ofFetch.failure == null && ofFetch.course.status() < 400) {
            outcome.backendSucceeded(worker.nowNanos());
        }
        affinity(ofFetch.affinity);
        endpoint = ofFetch.endpoint;
        if (record != null && ofFetch.attempted != null) {
            record.endpoint(ofFetch.attempted.endpoint(), ofFetch.attempted.tier());
        }
    }

    private void keepRequest(AccessRecord line, RequestHead head, HttpSettings current, boolean trusted) {
        if (current.accessLog() != null) {
            line.request(head, current.accessLog().format());
            if (current.accessLog().format().showsDroppedHeaders()) {
                line.droppedHeaders(DroppedHeaders.of(head, trusted));
            }
        }
        if (current.forwarded().keepsRequestId(head, trusted)) {
            line.theirRequestId();
        } else if (current.forwarded().config().requestId()) {
            line.requestId(marks.id().high(), marks.id().low());
        }
        if (marks.traceOrNull() != null && marks.traceOrNull().writesField()) {
            line.traceparent(marks.traceOrNull().text());
        }
    }

    void droppingGrpcMetadata(RequestHead head) {
        if (record != null) {
            record.droppedHeaders(DroppedHeaders.withGrpcMetadata(record.droppedHeaders(), head));
        }
    }

    /** Sees a client's request before a policy edits it. */
    void arrived(RequestHead head, DownstreamStream downstream, long nowNanos) {
        http.sample().offer(counters, head, nowNanos);
        if (head.oddNames()) {
            http.droppedHeaders.logUnderscore(head, downstream.listenerOrNull(), nowNanos);
        }
    }

    Course course() {
        return course;
    }

    /** The request's ID and trace. */
    Marks marks() {
        return marks;
    }

    /** The endpoint that had the request last. */
    @Nullable
    Endpoint endpoint() {
        return endpoint;
    }

    void useId(RequestId id) {
        ownId = id;
    }

    /** The ID as the log has it; null if there is none. */
    @Nullable
    String requestId(Request request) {
        if (ownId != null) {
            return ownId.text();
        }
        if (!request.trusted() || !request.hasHead()) {
            return null;
        }
        RequestHead head = request.head();
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == FieldName.X_REQUEST_ID && head.received(field)) {
                String id = head.value(field);
                return id.substring(0, Math.min(id.length(), AccessRecord.MAX_TEXT_BYTES));
            }
        }
        return null;
    }

    /** Adds the ID to a response, if there is one. */
    void addRequestId(Request request, ResponseHead response, HeaderName name) {
        if (ownId != null) {
            ownId.write(http.requestIdText);
            response.add(name, http.requestIdText, 0, RequestId.DIGITS);
            return;
        }
        String kept = requestId(request);
        if (kept != null) {
            response.add(name, kept);
        }
    }

    void policy(PolicyCounter counter, @Nullable String why) {
        tap.policy(counter, why);
        if (failure == null && reasonOf == null) {
            reason = why;
        }
    }

    void banned() {
        counters.bans().add(HttpCounters.ACCESS_DENIED);
    }

    void connectFailed(ConnectFailure why) {
        explain(Failure.UNAVAILABLE, why.word());
    }

    /** No endpoint is left. A connect that has failed says more. */
    void noEndpoint() {
        if (reasonOf == null) {
            explain(Failure.UNAVAILABLE, "no_endpoint");
        }
    }

    private void explain(@Nullable Failure of, @Nullable String why) {
        reasonOf = of;
        reason = why;
    }

    private void settleReason(@Nullable Failure actual) {
        if (actual != reasonOf || failure == null) {
            reason = null;
        }
        if (record != null) {
            record.reason(reason);
        }
    }

    /** For a tap. The phase is null once the request is over. */
    Capture.State state(@Nullable String user, Ending.@Nullable Phase phase) {
        Endpoint current = outcome.endpoint();
        return new Capture.State(
                course,
                pool == null ? null : pool.name(),
                current == null ? endpoint : current,
                user,
                phase,
                phase != null
                        ? null
                        : new Capture.Result(outcome.counted(), failure, failure == null ? null : reason, message));
    }

    void pool(Pool chosen) {
        pool = chosen;
        outcome.pool(chosen);
        if (record != null) {
            record.pool(chosen.name());
        }
    }

    void connecting(Endpoint to, long nowNanos) {
        course.connecting(to.tally(), nowNanos);
        outcome.endpoint(to);
    }

    /** The request goes out to this endpoint. */
    void sending(Endpoint to, long nowNanos) {
        endpoint = to;
        outcome.sending(to, nowNanos);
        explain(null, null);
        course.found(to.tally(), nowNanos);
        to.exchanges().increment();
    }

    /** An attempt begins at an endpoint of the current {@link #pool}. */
    void attempt(Endpoint to) {
        if (record != null) {
            record.endpoint(to, requireNonNull(pool).tierOf(to));
        } else if (fetch) {
            attempted = new Attempted(to, requireNonNull(pool).tierOf(to));
        }
    }

    /** The request leaves its endpoint to be retried. */
    void leftEndpoint() {
        course.end(worker.nowNanos());
        worker.reports().left(course);
        course.retried();
        outcome.endpoint(null);
    }

    /** Bytes that are {@code buffered} are reported later, when they can count for an endpoint too. */
    void received(long bytes, boolean buffered) {
        course.received(bytes);
        outcome.uploaded(worker.coarseNanos());
        if (!buffered) {
            worker.reports().moved(course);
        }
    }

    void sent(long bytes) {
        if (countsBytes) {
            course.sent(bytes);
            worker.reports().moved(course);
        }
    }

    void upgraded() {
        counters.upgrades().increment();
        outcome.end(course.status());
    }

    /** Counts a response that broke the grammar, and logs it once in a while. */
    void badResponse(Refusal refusal, UpstreamStream from) {
        explain(Failure.BAD_ANSWER, HttpCounters.cause(refusal).word());
        requireNonNull(counters.badAnswers().get(refusal)).increment();
        if (http.badMessageLog().tryTake(worker.coarseNanos())) {
            from.logRefused(refusal);
        }
    }

    /** A policy or the route's action responds. */
    void responding(LocalResponse response, long nowNanos) {
        if (course.status() == 0) {
            course.answered(response.status(), nowNanos, nowNanos);
        } else {
            // After an internal redirect, the times stay those of the backend's response.
            course.toldInstead(response.status());
        }
        failure = response.failure();
        message = response.errorText();
        settleReason(null);
        outcome.respondedLocally(response);
        if (response.isError()) {
            endedBy(Ending.By.RULES, Ending.Phase.REQUEST);
        }
    }

    void endedBy(Ending.By who, Ending.Phase phase) {
        ending = Ending.of(who, phase);
        if (record != null) {
            record.end(ending, failure);
        }
    }

    /** A tunnel has had its outcome since its 101, so only the log shows how it ended. */
    void tunnelCut(Ending.By who) {
        if (who == Ending.By.DISCONNECT) {
            failure = Failure.DISCONNECTED.word();
        }
        endedBy(who, Ending.Phase.DATA);
    }

    /** Counts a failure. Its status is the one to log unless the client has been sent another. */
    void failed(Failure why, Ending.Phase phase, boolean statusSent) {
        countsBytes = false;
        failure = why.word();
        message = why.phrase();
        settleReason(why);
        tap.finishStep(failure);
        outcome.failed(why, phase, statusSent, worker.nowNanos());
        endedBy(why.by(), phase);
        requireNonNull(counters.failures().get(why)).increment();
        if (pool != null && !fetch && why != Failure.FILTER_FAILED) {
            pool.counters().failures().add(why.word());
            if (why == Failure.UNAVAILABLE) {
                pool.counters().unavailable().increment();
            }
        }
        if (!statusSent) {
            course.toldInstead(why.status());
        }
    }

    void affinity(@Nullable AffinityOutcome result) {
        affinity = result;
        if (record != null) {
            record.affinity(result);
        }
    }

    void end() {
        countsBytes = false;
        course.end(worker.nowNanos());
        worker.reports().ended(course);
        if (fetch) {
            tap.end();
            return;
        }
        counters.ended().increment();
        outcome.end(course.status());
        tap.end();
        if (TrafficDebug.isEnabled()) {
            TrafficDebug.ended("request", client, pool, endpoint, course, failure);
        }
        offerSpan();
        AccessRecord done = record;
        if (done != null) {
            record = null;
            done.end(ending, failure);
            AccessLog log = requireNonNull(settings).accessLog();
            if (log != null) {
                log.write(worker, done);
            }
            http.giveBack(done);
        }
    }

    /** In place of {@link #end} for a tunnel that moves: the span ends here, and the successor logs the returned texts. */
    Map<String, String> detach() {
        course.end(worker.nowNanos());
        counters.ended().increment();
        offerSpan();
        AccessLog log = requireNonNull(settings).accessLog();
        return record == null || log == null ? Map.of() : LoggedRequest.of(record, log.format());
    }

    private void offerSpan() {
        Trace trace = marks.traceOrNull();
        if (trace == null || trace.spannedOrNull() == null) {
            return;
        }
        requireNonNull(settings)
                .tracing()
                .spansOrNull()
                .offer(new Span(
                        trace.ids(),
                        trace.spannedOrNull(),
                        WALL_CLOCK.millis() * 1_000_000,
                        course.totalNanos(),
                        course.status(),
                        pool == null ? null : pool.name(),
                        endpoint == null ? null : endpoint.identity().hostAndPort(),
                        failure));
    }

    int heldBytes() {
        return record == null ? 0 : record.heldBytes();
    }
}
