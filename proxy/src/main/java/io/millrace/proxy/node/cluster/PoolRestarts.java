package io.millrace.proxy.node.cluster;

import io.millrace.healthcheck.pool.FailbackHold;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.tier.FailbackProgress.Phase;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.health.Silence;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeDecisions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps pools from acting on what they saw while this node could not reach their endpoints. When the path returns, the
 * endpoint that happens to be checked first would get all clients. So such a pool pauses, and then restarts with the
 * hold-downs of the peers.
 *
 * <p>Threading: the lock of the decisions.
 */
@NullMarked
final class PoolRestarts {

    /**
     * An ARP or neighbor lookup that began during an outage can still fail for a second after it, and would fail the
     * first check of a healthy endpoint.
     */
    private static final long SETTLE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_200);

    /** Neighbor entries outlive an outage shorter than this. */
    private static final long SHORT_OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final NodeDecisions decisions;
    private final NodeHealth health;

    /** The pools that wait for their restart, each with its earliest time. */
    private final Map<String, Long> dueNanos = new HashMap<>();

    private final Set<String> lacking = new HashSet<>();

    /** By pool, how many clients the endpoints on this machine had accepted when the silence began. */
    private final Map<String, Long> localClients = new HashMap<>();

    private long silencesEnded;

    PoolRestarts(NodeDecisions decisions, NodeHealth health) {
        this.decisions = decisions;
        this.health = health;
    }

    /** The pools without an endpoint. A pool that waits for checks counts as it did before. */
    Set<String> lacking() {
        return lacking;
    }

    /** Whether a pool waits for its restart. */
    boolean pending(String pool) {
        return dueNanos.containsKey(pool);
    }

    boolean pending() {
        return !dueNanos.isEmpty();
    }

    /** Whether an endpoint on this machine may still serve. */
    boolean hasLocalEndpoint(Pool pool) {
        return local(pool).anyMatch(endpoint -> !endpoint.outage().down());
    }

    private Stream<Endpoint> local(Pool pool) {
        return pool.endpoints().stream()
                .filter(endpoint ->
                        health.reachability().isLocal(endpoint.address().getAddress()));
    }

    private long localClients(Pool pool) {
        return local(pool).mapToLong(endpoint -> endpoint.traffic().ok()).sum();
    }

    /** Pauses pools until {@link #update} may restart them. */
    void schedule(Collection<Pool> pools, Silence silence, long nowNanos) {
        boolean brief = nowNanos - silence.sinceNanos() < SHORT_OUTAGE_NANOS;
        pools.forEach(pool -> dueNanos.put(pool.name(), nowNanos + (brief ? 0 : SETTLE_NANOS)));
    }

    /** Pauses and restarts pools as the silence and the peers require. */
    void update(Collection<Pool> pools, Silence silence, boolean mayRestart, long nowNanos) {
        if (silence.ends() != silencesEnded) {
            silencesEnded = silence.ends();
            schedule(pools.stream().filter(this::dependedOnNetwork).toList(), silence, nowNanos);
        }
        if (!silence.silent()) {
            localClients.clear();
        }
        Set<String> names = pools.stream().map(Pool::name).collect(Collectors.toSet());
        dueNanos.keySet().retainAll(names);
        lacking.retainAll(names);
        Set<String> paused = new HashSet<>(dueNanos.keySet());
        Set<String> onRecovery = new HashSet<>();
        for (Pool pool : pools) {
            String name = pool.name();
            boolean silent = silence.silent() && !hasLocalEndpoint(pool);
            boolean unreachable = silent && isChecked(pool);
            if (silence.silent()) {
                localClients.computeIfAbsent(name, first -> localClients(pool));
            }
            if (unreachable && awaitsVerdicts(pool, nowNanos - silence.sinceNanos())) {
                paused.add(name);
            }
            if ((unreachable && silence.lasting()) || (!pool.awaitsChecks() && !pool.hasEndpoint())) {
                lacking.add(name);
            } else if (!pool.awaitsChecks() && !paused.contains(name)) {
                lacking.remove(name);
            }
            boolean servedElsewhere =
                    lacking.contains(name) && !peersServing(name).isEmpty();
            if (servedElsewhere || (lacking.contains(name) && unreachable)) {
                onRecovery.add(name);
            }
            pool.live().unreachable(silent || servedElsewhere, nowNanos);
            if (silent || servedElsewhere) {
                pool.live().nextRetryEpoch();
            }
        }
        health.pause(paused, onRecovery).forEach(name -> dueNanos.putIfAbsent(name, nowNanos + SETTLE_NANOS));
        if (mayRestart) {
            restart(pools.stream()
                    .filter(pool -> dueNanos.containsKey(pool.name()) && nowNanos - dueNanos.get(pool.name()) >= 0)
                    .toList());
        }
    }

    /* Until all its endpoints are DOWN, a pool would fail over to one that is silent too. */
    private static boolean awaitsVerdicts(Pool pool, long silentNanos) {
        CheckTiming timing = pool.plan().members().get(0).check().timing();
        Duration verdict = timing.interval()
                .plus(timing.timeout())
                .plus(timing.fastInterval().multipliedBy(timing.fall()));
        return silentNanos < verdict.toNanos()
                && !pool.endpoints().stream()
                        .allMatch(endpoint -> endpoint.outage().down());
    }

    /* A pool that has served clients from this machine meanwhile has failed over for real. */
    private boolean dependedOnNetwork(Pool pool) {
        long before = localClients.getOrDefault(pool.name(), localClients(pool));
        return local(pool).count() < pool.endpoints().size() && localClients(pool) == before;
    }

    /** Whether its checks would show it if an endpoint answered. */
    private static boolean isChecked(Pool pool) {
        return !pool.endpoints().isEmpty()
                && pool.plan().members().stream()
                        .allMatch(member ->
                                member.check() != null && !(member.check().probe() instanceof Probe.Command));
    }

    /** Restarts the pools in which the peers have a failback under way. Call it before a starting node serves. */
    void takeOver(Collection<Pool> pools) {
        restart(pools.stream().filter(pool -> !failbacksOfPeers(pool).isEmpty()).toList());
    }

    /** Restarts the pools with an unconfirmed hold of a healthy tier that a peer has not lost. */
    void restartContradicted(Collection<Pool> pools) {
        if (decisions.store().defaultScope() != OverrideScope.CLUSTER) {
            return;
        }
        Set<String> contradicted = health.monitor().appliedHolds().stream()
                .filter(applied -> applied.healthy() && !applied.hold().confirmed())
                .filter(applied -> decisions.peers().anyContradicts(peer -> {
                    FailbackProgress there = peer.failback(applied.pool(), applied.tier());
                    return peer.serves(applied.pool())
                            && (there == null || there.parts() > applied.hold().parts());
                }))
                .map(FailbackHold.Applied::pool)
                .collect(Collectors.toSet());
        restart(pools.stream()
                .filter(pool -> contradicted.contains(pool.name()))
                .toList());
    }

    private void restart(List<Pool> pools) {
        if (!pools.isEmpty()) {
            pools.forEach(pool -> pool.live().nextRetryEpoch());
            health.restart(pools.stream().collect(Collectors.toMap(Pool::name, this::failbacksOfPeers)));
            pools.forEach(pool -> dueNanos.remove(pool.name()));
        }
    }

    private List<NodeCondition> peersServing(String pool) {
        return decisions.peers().current().values().stream()
                .filter(peer -> peer.settled() && peer.serves(pool))
                .toList();
    }

    /**
     * The tiers that all peers hold back, each as far as the foremost has got. A manual hold counts only once its tier
     * is healthy at the peers, since until then only their own path to it may have failed.
     */
    private List<FailbackProgress> failbacksOfPeers(Pool pool) {
        List<NodeCondition> peers = peersServing(pool.name());
        List<FailbackProgress> adopted = new ArrayList<>();
        for (int tier :
                pool.plan().members().stream().map(MemberPlan::tier).distinct().toList()) {
            List<FailbackProgress> all = peers.stream()
                    .map(peer -> peer.failback(pool.name(), tier))
                    .filter(Objects::nonNull)
                    .filter(progress -> progress.phase() != Phase.FAILED
                            || !pool.plan().tiers().manualFailback())
                    .toList();
            if (all.size() == peers.size()) {
                all.stream()
                        .max(Comparator.comparingInt(FailbackProgress::parts)
                                .thenComparing(progress -> progress.phase() != Phase.FAILED)
                                .thenComparingLong(progress -> -progress.remainingNanos()))
                        .ifPresent(adopted::add);
            }
        }
        return adopted;
    }
}
