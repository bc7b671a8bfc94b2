package io.millrace.healthcheck.link;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.Monitor;
import io.millrace.healthcheck.pool.PoolPlan;
import io.millrace.healthcheck.pool.WatchedPool;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Egress;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.tier.TierPolicy;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;

/** A monitor in simulated time. Zone a has the endpoints 1 and 2, zone b has 3 and 4; both use the same three links. */
final class LinkRig {

    static final int ROUTER = 9;
    static final List<String> LINKS = List.of("one", "two", "vpn");

    private static final int STEP_MILLIS = 5;
    private static final TierPolicy TIERS = new TierPolicy(
            1.4, new TierPolicy.MinAvailable(1, false), Duration.ZERO, 10, Duration.ZERO, false, 50, false);

    private record Named(String link) implements Egress {
        @Override
        public void bind(Channel channel) {}

        @Override
        public boolean ping(InetAddress destination, BooleanSupplier wanted) {
            return false;
        }
    }

    final Set<String> deadLinks = new HashSet<>();
    final Set<Integer> silentEndpoints = new HashSet<>();
    final Set<Integer> refusingEndpoints = new HashSet<>();
    BiPredicate<String, Integer> dropped = (link, endpoint) -> false;
    boolean ownCheck;
    int ownIntervalMillis = 50;
    int ownTimeoutMillis = 50;
    QualityLimits limits = QualityLimits.NONE;
    List<List<String>> levels = List.of(List.of("one", "two"), List.of("vpn"));
    final Map<String, Integer> delayMillis = new HashMap<>(Map.of("vpn", 40));

    /** Whether an unanswered probe tries again after a second, as TCP does. */
    boolean retransmits;

    /** How long an endpoint takes to respond after the handshake, as in an HTTP check; 0 for no request. */
    int serverMillis;

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final Map<Integer, LinkChoice> choices = new HashMap<>();
    private final Monitor monitor;
    private long nanos = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(3);

    LinkRig(long seed) {
        channel.freezeTime();
        monitor = new Monitor(
                new Wire(channel.eventLoop(), null, null),
                (probe, target, listener) -> start(target, listener),
                () -> nanos,
                () -> Instant.EPOCH,
                seed,
                1_000);
    }

    /** Configures the pool with a hold-down of two seconds, and lets the first checks pass. */
    LinkRig apply(int intervalMillis, int timeoutMillis) {
        plan(intervalMillis, timeoutMillis);
        run(intervalMillis + 50);
        return this;
    }

    private void plan(int intervalMillis, int timeoutMillis) {
        List<MemberPlan> members = new ArrayList<>();
        List<ZonePlan> zones = new ArrayList<>();
        for (String zone : List.of("a", "b")) {
            List<ZonePlan.Endpoint> endpoints = new ArrayList<>();
            for (int endpoint : zone.equals("a") ? List.of(1, 2) : List.of(3, 4)) {
                Check check = check(endpoint, LINKS, intervalMillis, timeoutMillis);
                members.add(new MemberPlan(
                        "e" + endpoint, zone, 0, 1, AdminState.READY, check, new PassOver(), new Traffic(1)));
                endpoints.add(new ZonePlan.Endpoint(LINKS, check, true, choice -> choices.put(endpoint, choice)));
            }
            zones.add(new ZonePlan("web", zone, levels, endpoints));
        }
        List<LinkPlan> links = LINKS.stream()
                .map(link -> new LinkPlan(
                        link,
                        ownCheck ? check(ROUTER, List.of(link), ownIntervalMillis, ownTimeoutMillis) : null,
                        limits,
                        Duration.ofSeconds(2)))
                .toList();
        PoolPlan pool = new PoolPlan("web", null, TIERS, Duration.ZERO, null, members);
        monitor.apply(List.of(new WatchedPool(pool, routing -> {}, null)), links, zones);
    }

    private static Check check(int port, List<String> links, int intervalMillis, int timeoutMillis) {
        return new Check(
                new Probe.Tcp(),
                new Target(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                        null,
                        null,
                        Target.ProxyHeader.NONE),
                new CheckTiming(
                        Duration.ofMillis(intervalMillis),
                        Duration.ofMillis(timeoutMillis),
                        2,
                        3,
                        10,
                        Duration.ofMillis(Math.min(intervalMillis, 500)),
                        Duration.ofSeconds(10)),
                links.stream().<Egress>map(Named::new).toList());
    }

    private Attempt start(Target target, Attempt.Listener listener) {
        String link = target.egress().link();
        int endpoint = target.address().getPort();
        Set<Attempt.Listener> waiting = new HashSet<>(Set.of(listener));
        if (!deadLinks.contains(link) && !silentEndpoints.contains(endpoint) && !dropped.test(link, endpoint)) {
            ProbeResult result = refusingEndpoints.contains(endpoint)
                    ? ProbeResult.failed(Layer.L4, Reason.REFUSED, "")
                    : ProbeResult.passed(Layer.L4);
            Runnable answer = () -> waiting.forEach(each -> each.onResult(result));
            int delay = delayMillis.getOrDefault(link, 1);
            if (serverMillis > 0) {
                Runnable connect = () -> waiting.forEach(Attempt.Listener::onConnected);
                var unused = channel.eventLoop().schedule(connect, delay, TimeUnit.MILLISECONDS);
            }
            var unused = channel.eventLoop().schedule(answer, (long) delay + serverMillis, TimeUnit.MILLISECONDS);
        } else if (retransmits) {
            Runnable answer = () -> waiting.stream()
                    .filter(each -> !deadLinks.contains(link))
                    .forEach(each -> each.onResult(ProbeResult.passed(Layer.L4)));
            var unused = channel.eventLoop().schedule(answer, 1001, TimeUnit.MILLISECONDS);
        }
        return new Attempt() {
            @Override
            public void expire() {
                listener.onResult(ProbeResult.failed(Layer.L4, Reason.TIMED_OUT, ""));
            }

            @Override
            public void cancel() {
                waiting.clear();
            }
        };
    }

    void run(int millis) {
        for (int passed = 0; passed < millis; passed += STEP_MILLIS) {
            nanos += TimeUnit.MILLISECONDS.toNanos(STEP_MILLIS);
            channel.advanceTimeBy(STEP_MILLIS, TimeUnit.MILLISECONDS);
            channel.runPendingTasks();
        }
    }

    /** Lets time pass in which the process does not run. */
    void pause(int millis) {
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
        channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    }

    /** Another monitor at the same instant and on the same network, which has yet to run a probe. */
    LinkRig successor(int intervalMillis, int timeoutMillis) {
        LinkRig next = new LinkRig(2);
        next.nanos = nanos;
        next.ownCheck = ownCheck;
        next.limits = limits;
        next.levels = levels;
        next.dropped = dropped;
        next.deadLinks.addAll(deadLinks);
        SavedLinks saved = monitor.withLinks(LinkMonitor::save, null);
        next.monitor.withLinks(
                links -> {
                    links.inherit(saved);
                    return true;
                },
                false);
        // The decisions of a node are applied before its pools.
        next.monitor.setOverrides(List.of(), "");
        next.plan(intervalMillis, timeoutMillis);
        return next;
    }

    void restart() {
        monitor.restart(Map.of("web", List.of()));
    }

    void override(LinkMonitor.Overrides overrides) {
        monitor.withLinks(
                links -> {
                    links.setOverrides(overrides);
                    return true;
                },
                false);
    }

    LinkChoice choice(int endpoint) {
        return choices.get(endpoint);
    }

    Set<String> active(int endpoint) {
        return choice(endpoint).active();
    }

    LinkState state(String link, String zone) {
        return status(link, zone).state();
    }

    ZoneLinkStatus status(String link, String zone) {
        return monitor.withLinks(LinkMonitor::status, List.<ZoneLinkStatus>of()).stream()
                .filter(status -> status.link().equals(link) && status.zone().equals(zone))
                .findFirst()
                .orElseThrow();
    }

    QualityStatus quality(String link) {
        return monitor.withLinks(links -> links.quality(link), QualityStatus.UNKNOWN);
    }

    Health health(int endpoint) {
        return monitor.status().get(0).members().get(endpoint - 1).health();
    }

    ProbeResult lastResult(int endpoint) {
        return monitor.status().get(0).members().get(endpoint - 1).check().lastResult();
    }

    List<Transition> events(Kind kind) {
        return monitor.journal().latest().stream()
                .filter(event -> event.kind() == kind)
                .toList();
    }
}
