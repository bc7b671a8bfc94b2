package io.millrace.proxy.backend.simulation;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.healthcheck.slow.PoolSampler;
import io.millrace.healthcheck.slow.Sample;
import io.millrace.healthcheck.slow.Trial;
import io.millrace.proxy.backend.overload.RequestKinds;
import io.millrace.proxy.backend.pool.EndpointSearch;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.LoadReporter;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.backend.simulation.Clients.Result;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.net.loop.Deadline;
import java.util.List;

/** Takes the steps of an HTTP exchange through a {@link SimulatedNode}. */
final class SimulatedRequest extends EndpointSearch {
    private final SimulatedNode node;
    private final Timeline time;
    private final Call call;
    private final Clients clients;
    private final long kind;
    private Trial trial;
    private Visit visit;

    SimulatedRequest(SimulatedNode node, Call call) {
        super(node.worker);
        this.node = node;
        this.time = node.site.time;
        this.call = call;
        this.clients = call.clients;
        this.kind = node.pool.controlsOverload() ? RequestKinds.of(call.kind) : 0;
    }

    void begin() {
        call.close = this::onClientLeft;
        reset(node.pool, time.nanos());
        PoolSampler sampler = pool().samplerOrNull();
        trial = sampler == null ? null : sampler.takeTrial(call.kind, cost(), time.nanos());
        if (trial == null) {
            next(time.nanos());
            return;
        }
        clients.trials++;
        time.after(trial.timeoutNanos() / 1e9, this::tryDiscardTrial);
        connect(pool().endpoints().get(sampler.memberOf(trial)), time.nanos());
    }

    private Trial.Cost cost() {
        if (clients.writes || call.home >= 0) {
            return clients.writes ? Trial.Cost.UNREPEATABLE : Trial.Cost.STICKY;
        }
        return clients.credentials || clients.priority == Priority.HIGH ? Trial.Cost.HIGH : Trial.Cost.LOW;
    }

    private boolean discardable() {
        return trial != null && !clients.writes;
    }

    private boolean tryDiscardTrial() {
        if (!discardable() || call.ended) {
            return false;
        }
        visit.cancel();
        trial = null;
        again();
        return true;
    }

    @Override
    protected Endpoint pick(Pool version, List<Endpoint> excluded, long nowNanos) {
        Endpoint own = call.home < 0 || excluded != null
                ? null
                : pool().keptOrNull(worker, version.endpoints().get(call.home), nowNanos);
        return own != null ? own : pool().pickOrNull(worker, excluded, 0, worker.nowNanos());
    }

    @Override
    protected EndpointSlot slotIfLimited() {
        if (slot == null
                && (pool().limited()
                        || (kind != 0 && pool().counters().limiter().engaged()))) {
            slot = new EndpointSlot(worker, pool(), this);
            slot.classify(clients.priority, kind);
        }
        return slot;
    }

    @Override
    protected void connect(Endpoint endpoint, long nowNanos) {
        visit = new Visit(endpoint, nowNanos);
        if (visit.backend.fault != Backend.Fault.DEAD) {
            stop();
            visit.send(nowNanos);
            return;
        }
        if (!waitsForRestart()) {
            visit.passage.failed(nowNanos);
        }
        endpoint.unreachable("refused", nowNanos);
        visit.end();
        trial = null;
        failOver(endpoint);
    }

    @Override
    protected void fail(Reason reason) {
        finish(reason == Reason.NO_ENDPOINT ? Result.FAILED : Result.SHED);
    }

    private void onClientLeft() {
        if (visit != null && visit.status == 0 && pool().limited() && visit.backend.finishesAbandoned && slot != null) {
            visit.keptSlot = slot;
            time.after(4 * (time.now() - call.sentAt), slot::release);
            slot = null;
        }
        finish(Result.LEFT);
    }

    private void finish(Result result) {
        if (visit != null) {
            visit.cancel();
        } else if (queued() && kind != 0) {
            pool().samplerOrNull().onShed();
        }
        stop();
        releaseSlot();
        clients.end(call, result);
    }

    @Override
    protected void onWait(String step) {}

    @Override
    protected List<PoolRef> routedPools() {
        return List.of(node.pool.ref());
    }

    @Override
    protected void onResumed() {}

    /** An attempt, and its timeout. */
    private final class Visit extends Deadline implements Backend.Response {
        final Passage passage = new Passage();
        final LoadReporter load = new LoadReporter();
        final Endpoint endpoint;
        final Backend backend;
        EndpointSlot keptSlot;
        Runnable close;
        int status;
        boolean ended;
        Sample sample;

        Visit(Endpoint endpoint, long nowNanos) {
            this.endpoint = endpoint;
            this.backend = node.site.backends.get(endpoint.address().getPort() - 1);
            passage.begin(endpoint.traffic(), 0, nowNanos);
            if (kind != 0) {
                load.begin(pool(), endpoint, slot, kind, nowNanos);
            }
            sample = trial == null ? null : trial.sample();
        }

        void send(long nowNanos) {
            passage.requests(call.kind);
            sample = sample != null ? sample : endpoint.sampler().sampleRequest();
            if (sample != null) {
                sample.sent(call.kind, call.home < 0 ? 0 : 1 + call.session, cost(), nowNanos);
            }
            worker.setDeadline(this, pool().timeouts().responseHead().toNanos());
            close = backend.accept(call, this);
        }

        @Override
        public void onHead(int received) {
            if (keptSlot != null) {
                keptSlot.release();
            }
            load.onResponse(received, passage.sentNanos(), time.nanos());
            if (ended) {
                return;
            }
            status = received;
            passage.responded(status, call.home >= 0, time.nanos());
            endpoint.answered(passage.sentNanos());
            passage.judged(status);
            if (status >= 400) {
                passage.countError();
            } else {
                passage.succeeded(time.nanos());
            }
            if (status < 500 && status != 429) {
                endpoint.sampler().served(time.nanos() - passage.sentNanos());
            }
            if (sample != null) {
                sampleHead();
            }
            call.responding = !discardable();
            if ((trial == null || (clients.writes && call.home < 0))
                    && Answer.ofStatus(status) != Answer.GATEWAY_FAILURE) {
                clients.bind(call, backend.place);
            }
            worker.setDeadline(this, pool().timeouts().streamIdle().toNanos());
        }

        private void sampleHead() {
            if (clients.getCookies || clients.streamSeconds > 0) {
                sample.unfitForTrial();
            }
            if (!discardable()) {
                sample.ended(status, time.nanos());
                time.after(Sample.LATE_NANOS / 1e9, () -> {
                    if (!ended && clients.streamSeconds == 0) {
                        sample.stalled();
                    }
                });
            }
        }

        private void endSample(int result) {
            if (sample != null && sample.open()) {
                sample.ended(result, time.nanos());
            }
        }

        @Override
        public void onEnd() {
            endSample(status);
            if (!ended && !((status >= 300 || clients.getCookies) && tryDiscardTrial())) {
                end();
                finish(status < 400 ? Result.SERVED : Result.FAILED);
            }
        }

        @Override
        protected void onDeadline() {
            endSample(502);
            if (status > 0
                    || (kind != 0
                            && (endpoint.learnedLimit().backlogged(time.nanos()) || passage.othersWereAnswered()))) {
                passage.countError();
            } else {
                passage.failed(time.nanos());
            }
            finish(Result.FAILED);
        }

        void cancel() {
            if (!discardable()) {
                load.onUnanswered(passage.sentNanos(), time.nanos());
            }
            if (status == 200 && !discardable()) {
                passage.countError();
                endpoint.sampler().notServed();
            }
            close.run();
            end();
        }

        void end() {
            ended = true;
            visit = null;
            worker.cancelDeadline(this);
            passage.end();
            load.end();
            endSample(0);
        }
    }
}
