package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.slow.PoolSampler;
import io.millrace.healthcheck.slow.Sample;
import io.millrace.healthcheck.slow.Trial;
import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.pool.Affinity;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.CredentialHeaders;
import io.millrace.proxy.traffic.wire.CredentialParameters;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Shows the requests of a {@link BackendCall} to the search for slow endpoints, in pools with {@code overload}.
 *
 * <p>Threading: the worker of the client's connection. It takes no lock, and allocates only for trials.
 */
@NullMarked
final class RequestSampling extends Deadline {

    private static final HeaderName COOKIE = HeaderName.of("Cookie");

    private final BackendCall call;
    private final Exchange exchange;
    private final Request request;
    private @Nullable Sample sample;

    /** Where the request has gone as a trial. */
    private @Nullable Endpoint trialTarget;

    /** Null unless the request is a trial that can still be discarded. */
    private @Nullable TrialAttempt attempt;

    /** Whether the endpoint has been credited with this response. */
    private boolean credited;

    private boolean redirectServes;

    RequestSampling(BackendCall call, Exchange exchange) {
        this.call = call;
        this.exchange = exchange;
        this.request = exchange.request;
    }

    /** The endpoint of a trial that takes this request; null to balance it as usual. */
    @Nullable
    Endpoint pickTrial(long nowNanos) {
        Pool pool = call.pool();
        PoolSampler sampler = pool.samplerOrNull();
        if (sampler == null || !sampler.hasTrials() || !mayBeTrial(pool)) {
            return null;
        }
        int kind = kind(call.head());
        Trial trial = sampler.takeTrial(kind, cost(), nowNanos);
        if (trial != null) {
            sample = trial.sample();
            redirectServes = trial.redirectServes();
            trialTarget = pool.endpoints().get(sampler.memberOf(trial));
            attempt = repeatable() ? new TrialAttempt(call, exchange, trial.timeoutNanos()) : null;
        }
        return trialTarget;
    }

    private Trial.Cost cost() {
        if (!repeatable()) {
            return Trial.Cost.UNREPEATABLE;
        }
        // The client of a fetch or a subrequest has the same timeout, and the trial cannot extend that one.
        boolean important = request.plan().forwarding().priority() == Priority.HIGH
                || (exchange.downstream instanceof InternalStream && exchange.requestNanos() > 0);
        if (sticky()) {
            return important ? Trial.Cost.HIGH_AND_STICKY : Trial.Cost.STICKY;
        }
        return important || !anonymous() ? Trial.Cost.HIGH : Trial.Cost.LOW;
    }

    private boolean repeatable() {
        return call.head().method().safe() && !call.head().hasBody();
    }

    private boolean anonymous() {
        TlsFacts tls = request.client().tlsOrNull();
        return !request.authenticated()
                && (tls == null || !tls.verified())
                && !CredentialHeaders.anyReceived(call.head())
                && !CredentialParameters.any(call.head());
    }

    /** Whether the current attempt is a trial. */
    boolean isTrial() {
        return trialTarget != null;
    }

    @Nullable
    TrialAttempt discardableTrial() {
        return attempt;
    }

    /** The trial can no longer be discarded. */
    void closeTrial() {
        if (attempt != null) {
            attempt.close();
            attempt = null;
        }
    }

    /* A standby, or a zone that waits for the operator, must get no writes. */
    private boolean mayBeTrial(Pool pool) {
        Affinity affinity = pool.affinityOrNull();
        return !call.upgradeRequested()
                && !call.logsIn()
                && (pool.config().tiers().sharesTraffic()
                        || call.head().method().safe())
                && !(affinity != null && affinity.failsWhenDown() && call.bond.recognized());
    }

    boolean sticky() {
        return call.bond.recognized() || call.pool().keyRuleOrNull() != null;
    }

    /** Tells sticky clients apart; 0 for others. */
    private int session() {
        if (!sticky()) {
            return 0;
        }
        RequestHead head = call.head();
        int cookie = head.find(COOKIE);
        long cookies = cookie < 0 ? 0 : HashKey.of(head.bytes(), head.valueStart(cookie), head.valueEnd(cookie));
        return Long.hashCode(cookies + request.client().sourceKey().hash()) | 1;
    }

    /** Whether the response must neither move nor start a sticky session. Only a write starts one where it was stored. */
    boolean keepsSession() {
        return trialTarget != null && (repeatable() || call.bond.recognized());
    }

    /** The endpoint has the whole request. */
    void onSent(long nowNanos) {
        if (call.pool().samplerOrNull() == null || call.upgradeRequested()) {
            return;
        }
        if (sample == null) {
            sample = call.upstream().endpoint().sampler().sampleRequest();
        }
        if (sample != null) {
            sample.sent(kind(call.head()), session(), cost(), nowNanos);
        }
    }

    void onResponse(ResponseHead response, int status, long sentNanos, long nowNanos) {
        if (call.pool().samplerOrNull() == null) {
            return;
        }
        credited = status < 500 && status != 429;
        if (credited) {
            call.upstream().endpoint().sampler().served(nowNanos - sentNanos);
        }
        if (sample == null) {
            return;
        }
        if (status < 400 && (!TrialAttempt.isUsable(response) || ResponseBody.isStream(response))) {
            sample.unfitForTrial();
        }
        if (status >= 400) {
            endSample(status);
        } else if (attempt != null && status >= 300 && status != 304) {
            endSample(redirectServes ? status : 400);
        } else if (attempt == null) {
            sample.ended(status, nowNanos);
            if (response.contentLength() > 0) {
                call.worker.setDeadline(this, Sample.LATE_NANOS);
            }
        }
    }

    /** Watches the body of a sampled response, until it has resumed after a stall. */
    @Override
    protected void onDeadline() {
        Sample watched = Objects.requireNonNull(sample);
        if (call.attempt.stalled()) {
            watched.stalled();
        } else if (watched.open()) {
            watched.resumed();
            return;
        }
        call.worker.setDeadline(this, Sample.LATE_NANOS / 2);
    }

    /** The endpoint has not served the client, whatever its response head said. */
    void onUnserved(int status) {
        if (credited) {
            credited = false;
            call.attempt.endpoint().sampler().notServed();
        }
        if (sample != null) {
            sample.ended(status, call.worker.nowNanos());
        }
        endSample(status);
    }

    /** The body of a successful trial has arrived. Its time is still that of the head. */
    void onTrialSucceeded(long headNanos) {
        if (sample != null) {
            sample.ended(exchange.course().status(), headNanos);
            sample = null;
        }
    }

    void onShed() {
        PoolSampler sampler = call.pool().samplerOrNull();
        if (sampler != null) {
            sampler.onShed();
        }
    }

    void end() {
        endSample(0);
        closeTrial();
        trialTarget = null;
    }

    /** Keeps the result that the sample has, if any. The status is 0 without a response. */
    void endSample(int status) {
        credited = false;
        if (sample != null) {
            if (status == 200) {
                sample.resumed();
            }
            if (sample.open()) {
                sample.ended(status, call.worker.nowNanos());
            }
            call.worker.cancelDeadline(this);
            sample = null;
        }
    }

    /** A hash of the method, the path and the names in the query. Parts with a digit are left out as identifiers. */
    static int kind(RequestHead head) {
        byte[] bytes = head.bytes();
        int kind = head.method().name().hashCode();
        int part = 0;
        boolean identifier = false;
        boolean value = false;
        int pathEnd = head.pathEnd();
        int end = head.targetEnd();
        for (int at = head.pathStart(); at < end; at++) {
            int next = bytes[at];
            if (next > '?' && !value) {
                part = 31 * part + next;
            } else if (next == '&' || at == pathEnd || (next == '/' && at < pathEnd)) {
                kind = 131 * kind + (identifier ? 0 : part);
                part = 0;
                identifier = false;
                value = false;
            } else if (!value) {
                part = 31 * part + next;
                identifier |= next >= '0' && next <= '9';
                value = next == '=';
            }
        }
        return 131 * kind + (identifier ? 0 : part);
    }
}
