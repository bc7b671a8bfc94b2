package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.slow.EndpointSampler;
import io.millrace.healthcheck.slow.PoolSampler;
import io.millrace.healthcheck.slow.Sample;
import io.millrace.healthcheck.slow.Trial;
import io.millrace.proxy.backend.pool.Affinity;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.RequestHead;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Shows the requests of a {@link BackendCall} to the search for slow endpoints, in pools with {@code overload}.
 *
 * <p>Threading: the worker of the client's connection. It takes no lock and allocates nothing.
 */
@NullMarked
final class RequestSampling {

    private final BackendCall call;
    private final Request request;
    private @Nullable Sample sample;

    /** Where the request has gone as a trial. */
    private @Nullable Endpoint trialTarget;

    RequestSampling(BackendCall call, Request request) {
        this.call = call;
        this.request = request;
    }

    /** The endpoint of a trial that takes this request; null to balance it as usual. Call it before each pick. */
    @Nullable
    Endpoint pickTrial(boolean firstAttempt, long nowNanos) {
        boolean wasTrial = trialTarget != null;
        end();
        Pool pool = call.pool();
        PoolSampler sampler = pool.samplerOrNull();
        if (sampler == null || !sampler.hasTrials() || wasTrial || !firstAttempt || !mayBeTrial(pool)) {
            return null;
        }
        boolean important = request.plan().forwarding().priority() == Priority.HIGH
                || !call.head().method().safe();
        Trial.Cost cost = sticky() ? Trial.Cost.STICKY : important ? Trial.Cost.HIGH : Trial.Cost.LOW;
        Trial trial = sampler.takeTrial(
                kind(call.head()), sticky() && important ? Trial.Cost.HIGH_AND_STICKY : cost, nowNanos);
        if (trial != null) {
            sample = trial.sample();
            trialTarget = pool.endpoints().get(sampler.memberOf(trial));
        }
        return trialTarget;
    }

    /* A standby, or a zone that waits for the operator, must get no writes. */
    private boolean mayBeTrial(Pool pool) {
        Affinity affinity = pool.affinityOrNull();
        boolean oneWriter = pool.config().tiers().overprovisioning() == 0
                || pool.config().tiers().manualFailback();
        return !call.upgradeRequested()
                && !call.logsIn()
                && (!oneWriter || call.head().method().safe())
                && !(affinity != null && affinity.failsWhenDown() && call.bond.recognized());
    }

    private boolean sticky() {
        return call.bond.recognized() || call.pool().keyRuleOrNull() != null;
    }

    /** Whether the response must leave the client's sticky session where it is. */
    boolean keepsSession() {
        return trialTarget != null && call.bond.recognized();
    }

    /** The endpoint has the whole request. */
    void onSent() {
        if (call.pool().samplerOrNull() == null || !call.sent() || call.upgradeRequested()) {
            return;
        }
        if (sample == null) {
            sample = call.upstream().endpoint().sampler().sampleRequest();
        }
        if (sample != null) {
            sample.sent(kind(call.head()), sticky(), call.worker.nowNanos());
        }
    }

    void onResponse(int status, long nowNanos) {
        if (call.pool().samplerOrNull() == null) {
            return;
        }
        EndpointSampler sampler = call.upstream().endpoint().sampler();
        if (status < 500) {
            sampler.served(nowNanos - call.passage.sentNanos());
        }
        if (sample == null && status < 400 && !call.upgradeRequested()) {
            sample = sampler.sampleResponse(nowNanos - call.passage.sentNanos());
            if (sample != null) {
                sample.sent(kind(call.head()), sticky(), call.passage.sentNanos());
            }
        }
        endSample(status);
    }

    /** Keeps a timeout from counting towards an ejection if the request only waited behind others. */
    void onTimeout(long nowNanos) {
        if (call.pool().samplerOrNull() != null
                && (call.upstream().endpoint().learnedLimit().backlogged(nowNanos)
                        || call.passage.othersWereAnswered())) {
            call.passage.countError();
            call.passage.excuse();
        }
    }

    void end() {
        endSample(0);
        trialTarget = null;
    }

    private void endSample(int status) {
        if (sample != null) {
            sample.ended(status, call.worker.nowNanos());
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
