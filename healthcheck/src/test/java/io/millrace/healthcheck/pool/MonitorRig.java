package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.News;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.tier.TierPolicy;
import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A monitor in simulated time, with one pool of two tiers whose endpoints answer probes and connects as told, and with clients
 * that pick by its routing.
 */
final class MonitorRig {

    static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final Set<Target> dead = new HashSet<>();
    private final Set<Target> silent = new HashSet<>();
    private final Map<Target, Duration> delays = new HashMap<>();
    private final Map<Target, String> replies = new HashMap<>();
    private final Map<String, PassOver> passOvers = new HashMap<>();
    private final Map<String, Traffic> traffics = new HashMap<>();
    final List<Transition> measured = new ArrayList<>();

    /** Pools that each {@link #apply} passes on as they are. */
    final List<WatchedPool> others = new ArrayList<>();

    final Monitor monitor;
    long nanos = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(30);
    /** The result of every probe, if it is set. */
    ProbeResult forced;

    Routing routing;
    int routings;
    private PoolPlan plan;
    private final long[] picks = new long[2];
    private double[] owed = {};
    private int probes;
    private int turn;

    private final int stepMillis;

    MonitorRig() {
        this(1);
    }

    /** A rig whose clock moves in larger steps, for long histories. */
    MonitorRig(int stepMillis) {
        this.stepMillis = stepMillis;
        channel.freezeTime();
        Prober prober = (probe, target, listener) -> start(target, listener);
        Wire wire = new Wire(channel.eventLoop(), null, null);
        monitor = new Monitor(wire, prober, () -> nanos, () -> Instant.EPOCH, 1, 1_000);
        monitor.journal().listen(new Journal.Listener() {
            @Override
            public void onTransition(Transition transition) {}

            @Override
            public void onMeasured(Transition transition) {
                measured.add(transition);
            }
        });
    }

    private Attempt start(Target target, Attempt.Listener listener) {
        probes++;
        Attempt attempt = new Attempt() {
            private boolean ended;

            @Override
            public void expire() {
                if (!ended) {
                    ended = true;
                    listener.onResult(ProbeResult.failed(Layer.L4, Reason.TIMED_OUT, ""));
                }
            }

            @Override
            public void cancel() {
                ended = true;
            }
        };
        if (!silent.contains(target)) {
            ProbeResult result = dead.contains(target)
                    ? ProbeResult.failed(Layer.L4, Reason.REFUSED, "")
                    : new ProbeResult(
                            ProbeResult.Outcome.PASS, Layer.L4, Reason.PASSED, replies.getOrDefault(target, ""));
            Runnable respond = () -> listener.onResult(forced == null ? result : forced);
            if (delays.containsKey(target)) {
                channel.eventLoop().schedule(respond, delays.get(target).toNanos(), TimeUnit.NANOSECONDS);
            } else {
                channel.eventLoop().execute(respond);
            }
        }
        return attempt;
    }

    static final CheckTiming TIMING = new CheckTiming(
            Duration.ofSeconds(2), Duration.ofSeconds(1), 2, 3, 0, Duration.ofMillis(500), Duration.ofSeconds(10));

    static final TierPolicy TIERS = new TierPolicy(
            1.4, new MinAvailable(1, false), Duration.ofSeconds(30), 10, Duration.ofSeconds(10), false, 50, false);

    static Check check(String name) {
        return new Check(new Probe.Tcp(), target(name), TIMING);
    }

    static Target target(String name) {
        return new Target(InetSocketAddress.createUnresolved(name, 80), null, null, Target.ProxyHeader.NONE);
    }

    MemberPlan member(String name, int tier, Check check) {
        return new MemberPlan(
                name,
                "zone-" + tier,
                tier,
                1,
                AdminState.READY,
                check,
                passOvers.computeIfAbsent(name, unseen -> new PassOver()),
                traffics.computeIfAbsent(name, unseen -> new Traffic(1)));
    }

    /** Tier 0 of members a0, a1, …, tier 1 of b0, b1, … */
    PoolPlan twoZones(int each, boolean probed) {
        List<MemberPlan> members = new ArrayList<>();
        for (int tier = 0; tier < 2; tier++) {
            for (int i = 0; i < each; i++) {
                String name = (tier == 0 ? "a" : "b") + i;
                members.add(member(name, tier, probed ? check(name) : null));
            }
        }
        return plan(TIERS, members);
    }

    static PoolPlan plan(TierPolicy tiers, List<MemberPlan> members) {
        return new PoolPlan("web", null, tiers, Duration.ofSeconds(30), null, members);
    }

    /** The last one is where clients go. */
    void apply(PoolPlan... next) {
        plan = next[next.length - 1];
        List<WatchedPool> pools = new ArrayList<>(others);
        for (PoolPlan each : next) {
            pools.add(new WatchedPool(each, each == plan ? this::take : routing -> {}, picks::clone));
        }
        monitor.apply(pools);
    }

    MemberStatus status(String member) {
        return monitor.status().stream()
                .flatMap(pool -> pool.members().stream())
                .filter(each -> each.plan().name().equals(member))
                .findFirst()
                .orElseThrow();
    }

    boolean serves(String member) {
        int index = plan.members().stream().map(MemberPlan::name).toList().indexOf(member);
        return routing.lanes().stream()
                .filter(lane -> lane.share() > 0)
                .anyMatch(lane -> Arrays.stream(lane.members()).anyMatch(each -> each == index));
    }

    /** Whether a new client, a retry or a sticky client could reach a member. */
    boolean offers(String member) {
        int index = plan.members().stream().map(MemberPlan::name).toList().indexOf(member);
        return routing.keepers().get(index)
                || routing.fallback().get(index)
                || routing.lanes().stream().anyMatch(lane -> Arrays.binarySearch(lane.members(), index) >= 0);
    }

    List<Transition.Kind> kinds() {
        return monitor.journal().latest().stream().map(Transition::kind).toList();
    }

    private void take(Routing next) {
        routing = next;
        routings++;
        owed = new double[next.lanes().size()];
    }

    /** Runs a task on the health loop, after its current work. */
    void later(Runnable task) {
        channel.eventLoop().execute(task);
    }

    void run(Duration time) {
        long end = nanos + time.toNanos();
        while (end - nanos > 0) {
            nanos += stepMillis * MILLI;
            channel.advanceTimeBy(stepMillis, TimeUnit.MILLISECONDS);
            channel.runScheduledPendingTasks();
            channel.runPendingTasks();
        }
    }

    /** Lets a client pick twice a millisecond, besides. */
    void runWithTraffic(Duration time) {
        for (long millis = 0; millis < time.toMillis(); millis++) {
            sendClient();
            sendClient();
            run(Duration.ofMillis(1));
        }
    }

    /** Lets one client pick, and try the other lanes if its connect fails. */
    void sendClient() {
        for (int tries = 0; tries < routing.lanes().size(); tries++) {
            Routing.Lane lane = routing.lanes().get(tries == 0 ? laneByShare() : tries);
            turn++;
            for (int i = 0; i < lane.members().length; i++) {
                MemberPlan member = plan.members().get(lane.members()[(turn + i) % lane.members().length]);
                if (member.passOver().tryPass(nanos, MILLI)) {
                    picks[member.tier()]++;
                    if (connect(member)) {
                        return;
                    }
                }
            }
        }
    }

    private int laneByShare() {
        int most = 0;
        for (int i = 0; i < owed.length; i++) {
            owed[i] += routing.lanes().get(i).share();
            most = owed[i] > owed[most] ? i : most;
        }
        owed[most]--;
        return most;
    }

    private boolean connect(MemberPlan member) {
        if (!dead.contains(
                member.check() == null ? target(member.name()) : member.check().target())) {
            member.passOver().succeeded();
            Passage passage = new Passage();
            passage.begin(member.traffic(), 0, nanos);
            passage.answered(Answer.OK, nanos);
            passage.end();
            return true;
        }
        if (member.passOver().failed(nanos)) {
            member.traffic().raise(News.PASSED_OVER);
        }
        return false;
    }

    /** Sets the reply of an agent; null for silence. */
    void reply(Target agent, String line, Duration delay) {
        replies.put(agent, line);
        delays.put(agent, delay);
        if (line == null) {
            silent.add(agent);
        } else {
            silent.remove(agent);
        }
    }

    void kill(String member) {
        dead.add(target(member));
    }

    void kill(int tier) {
        plan.members().stream().filter(m -> m.tier() == tier).forEach(m -> dead.add(target(m.name())));
    }

    void revive(int tier) {
        plan.members().stream().filter(m -> m.tier() == tier).forEach(m -> dead.remove(target(m.name())));
    }

    void revive(String member) {
        dead.remove(target(member));
    }

    /** Delays the results of a member's probes, by less than their timeout. */
    void delay(String member, Duration delay) {
        delays.put(target(member), delay);
    }

    void blackHole(int tier) {
        plan.members().stream().filter(m -> m.tier() == tier).forEach(m -> silent.add(target(m.name())));
    }

    /** The process stands still, and everything with it. */
    void stall(Duration time) {
        nanos += time.toNanos();
    }

    int probes() {
        return probes;
    }

    List<Transition> transitions(Transition.Kind kind) {
        return monitor.journal().latest().stream()
                .filter(transition -> transition.kind() == kind)
                .toList();
    }

    double share(int tier) {
        return routing.lanes().stream()
                .filter(lane -> lane.tier() == tier)
                .mapToDouble(Routing.Lane::share)
                .sum();
    }
}
