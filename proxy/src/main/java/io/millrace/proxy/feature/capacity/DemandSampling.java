package io.millrace.proxy.feature.capacity;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.feature.gtm.ActiveGtm;
import io.millrace.proxy.feature.gtm.NodeGtm;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.sessionsync.shared.NodeReports;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Feeds a node's {@link DemandTracker} with its own load and that of its cluster. Threading: the capacity thread. */
@NullMarked
final class DemandSampling {
    private static final ReportTopic DEMAND_TOPIC = new ReportTopic(4);
    private static final ReportTopic LEARNED_TOPIC = new ReportTopic(11);

    private final NodeContext node;
    private final DemandTracker tracker;
    private final LearnedCapacity learned;
    private final LoadSampler sampler = new LoadSampler(NanoClock.now());
    private volatile @Nullable DemandReporter reporter;

    /** The reporter's window in the predecessor; null unless the next sample is a successor's first. */
    private volatile @Nullable List<Workload> inheritedWindow;

    private long resetMillis;
    private @Nullable AnswerTable answers;
    private Map<String, Integer> receivingFailover = Map.of();

    DemandSampling(NodeContext node, DemandTracker tracker, LearnedCapacity learned) {
        this.node = node;
        this.tracker = tracker;
        this.learned = learned;
    }

    /** Call once per second. */
    void sample() {
        InForce running = node.active();
        Config config = running.config();
        node.workers().ledger().addUp(NanoClock.now());
        long nowNanos = NanoClock.now();
        Map<String, Workload> loads = sampler.sample(running.pools(), nowNanos);
        DemandReporter active = reporter(config);
        List<Workload> inherited = inheritedWindow;
        if (inherited != null) {
            // This sample spans the start of the process, most of which had no clients.
            inheritedWindow = null;
            if (active != null) {
                active.inherit(inherited);
            }
            return;
        }
        if (active != null) {
            active.onSample(loads, nowNanos);
        }
        followFailovers(nowNanos);
        boolean inCluster = node.decisions().inCluster();
        NodeReports reports = node.decisions().store().shared().reports();
        tracker.onTick(new DemandTracker.Tick(
                Objects.requireNonNullElse(config.node().zone(), ""),
                loads,
                (inCluster ? running.pools() : List.<Pool>of())
                        .stream()
                                .filter(pool -> pool.plan().tiers().preferLocal())
                                .map(Pool::name)
                                .collect(Collectors.toSet()),
                answers != null,
                DEMAND_TOPIC.current(reports),
                WallClock.source().millis(),
                nowNanos));
        Map<String, ByteBuffer> peerShares = LEARNED_TOPIC.current(reports);
        long nowMillis = WallClock.source().millis();
        if (resetMillis != tracker.resetMillis()) {
            // A limit that is still enforced would report its old figure again.
            resetMillis = tracker.resetMillis();
            for (Pool pool : running.pools()) {
                pool.endpoints().forEach(each -> each.learnedLimit().forgetSaturation());
            }
        }
        learned.update(saturated(running, nowMillis, nowNanos), peerShares.values(), tracker.resetMillis(), nowMillis);
        if (inCluster) {
            LEARNED_TOPIC.publish(reports, learned.message(config.node().name(), NodeReports.MAX_BYTES));
            DEMAND_TOPIC.publish(reports, tracker.message(NodeReports.MAX_BYTES));
        }
    }

    private static List<LearnedCapacity.Share> saturated(InForce running, long nowMillis, long nowNanos) {
        List<LearnedCapacity.Share> shares = new ArrayList<>();
        String name = running.config().node().name();
        for (Pool pool : running.pools()) {
            if (pool.config().connections().overload() == null) {
                continue;
            }
            for (Endpoint endpoint : pool.endpoints()) {
                double perSecond = endpoint.learnedLimit().measuredPerSecond();
                if (endpoint.learnedLimit().state(nowNanos).enforced() && perSecond > 0) {
                    String key =
                            LearnedCapacity.key(pool.name(), endpoint.identity().hostAndPort());
                    shares.add(new LearnedCapacity.Share(name, key, perSecond, nowMillis));
                }
            }
        }
        return shares;
    }

    private @Nullable DemandReporter reporter(Config config) {
        DemandReportConfig wanted = config.find(CapacityConfig.class).report();
        DemandReporter active = reporter;
        if (!Objects.equals(wanted, active == null ? null : active.config())) {
            stopReporting();
            active = wanted == null
                    ? null
                    : new DemandReporter(wanted, config.node().name(), tracker, node.http());
            reporter = active;
        }
        return active;
    }

    /** The loads behind the last report of this balancer. Threading: any thread. */
    List<Workload> window() {
        DemandReporter active = reporter;
        return active == null ? List.of() : active.window();
    }

    /** Takes the {@link #window} of a predecessor. Threading: any thread, before the first sample. */
    void inherit(List<Workload> window) {
        inheritedWindow = window;
    }

    /** Threading: any thread. */
    void stopReporting() {
        DemandReporter active = reporter;
        if (active != null) {
            active.close();
        }
    }

    private void followFailovers(long nowNanos) {
        ActiveGtm gtm = NodeGtm.active(node);
        AnswerTable table = gtm == null ? null : gtm.manager().status().table();
        if (!Objects.equals(table, answers)) {
            answers = table;
            receivingFailover = table == null ? Map.of() : WhatIf.receivingFailover(table);
        }
        tracker.receivingFailover(receivingFailover, nowNanos);
    }
}
