package io.millrace.proxy.feature.forwarding;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.feature.bans.Bans;
import io.millrace.proxy.feature.bans.Block;
import io.millrace.proxy.feature.forwarding.ForwardingConfig.Binding;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.sessionsync.shared.SharedState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the services of a node. The steering thread only applies health decisions, so these never wait for {@code nft} or
 * for flows. The flow thread does everything else. Both end when there is no service.
 */
@NullMarked
final class Forwarder {
    private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);

    private static final long POLL_MILLIS = 200;
    private static final long SWEEP_MILLIS = 1_000;
    private static final long WAIT_SECONDS = 30;

    /** A peer's report follows its first contact within this time. */
    private static final long REPORTS_ARRIVE_MILLIS = 500;

    private static final int BYTES_PER_RECORD = 220;

    /** The counters of a larger pool are read with each sweep instead of each poll. */
    private static final int SMALL_POOL = 100;

    /** A service of the active configuration, with the active version of its pool. */
    record Wanted(Binding binding, Pool pool) {}

    private final ScheduledExecutorService flowThread = OnDemandThread.named("millrace-flows");
    private final ScheduledExecutorService steeringThread = OnDemandThread.named("millrace-steering");
    private final AtomicBoolean turnQueued = new AtomicBoolean();
    private final AtomicBoolean steeringQueued = new AtomicBoolean();
    private final BlockingQueue<Map.Entry<String, byte[]>> inbox = new ArrayBlockingQueue<>(256);
    private final Map<Service, ForwardedService> services = new ConcurrentHashMap<>();
    private final Set<Block> changedBans = ConcurrentHashMap.newKeySet();
    private final ForwardedService.Host host;
    private final NodeContext node;
    private final SharedState cluster;
    private final FlowExchange exchange;

    private volatile Map<Service, Wanted> wanted = Map.of();
    private volatile List<ServiceState> states = List.of();
    private volatile boolean paused;
    private volatile boolean closed;
    private volatile boolean installed;
    private volatile boolean caughtUp;

    private @Nullable Future<?> timer;
    private long pollAtMillis = now();
    private long sweepAtMillis = now();
    private long reportsDueMillis = now();
    private volatile boolean hadPeers;

    Forwarder(NodeContext node, long owner) {
        this.node = node;
        Decisions decisions = node.decisions().store();
        // The records may take a quarter of the heap.
        int limit = (int) Math.min(Ruleset.MAX_ELEMENTS, Runtime.getRuntime().maxMemory() / 4 / BYTES_PER_RECORD);
        host = new ForwardedService.Host(
                new Netlink(),
                new Netlink(),
                new FlowLog.Budget(limit),
                (int) HashKey.of(decisions.node()),
                owner,
                decisions.inCluster(),
                node.part(Bans.class).table());
        cluster = decisions.shared();
        exchange = new FlowExchange(new FlowPeers(cluster));
        decisions.onReports(FlowPeers.TOPIC, this::wake);
        cluster.messages().listen(FlowPeers.TOPIC.number(), (peer, message) -> {
            inbox.offer(Map.entry(peer, message));
            wake();
        });
        host.bans().follow(block -> {
            if (!closed) {
                changedBans.add(block);
                wake();
            }
        });
    }

    /** The steady clock in milliseconds. */
    static long now() {
        return Math.floorDiv(NanoClock.now(), 1_000_000);
    }

    /** Follows the health decisions of these pools at once. Other changes take effect with {@link #apply}. */
    void follow(Map<Service, Wanted> next) {
        wanted = next;
        next.values().forEach(each -> each.pool().onDecision(this::steer));
        steer();
    }

    /** Installs the rules, and waits for that. The {@code adopted} services of an earlier process finish their flows. */
    void apply(List<Service> adopted) {
        await(flowThread, () -> {
            adopted.forEach(this::add);
            reconcile();
            wake();
        });
    }

    /** While paused, the kernel's reports are left for a successor process. Peers can still read the logs. */
    void pause(boolean now) {
        paused = now;
    }

    /** Runs {@code action} for each service on the flow thread, once that knows the latest flows. */
    CompletableFuture<Integer> sumOverServices(ToIntFunction<ForwardedService> action) {
        return CompletableFuture.supplyAsync(
                () -> {
                    if (closed || paused) {
                        throw new IllegalStateException("forwarding has stopped for an upgrade or a shutdown");
                    }
                    poll();
                    return services.values().stream().mapToInt(action).sum();
                },
                flowThread);
    }

    List<ServiceState> states() {
        return states;
    }

    /** Whether it runs the service, which may be retired. */
    boolean has(Service service) {
        return services.containsKey(service);
    }

    /** Whether every service forwards. */
    boolean installed() {
        return installed;
    }

    /** Whether this node has the flows of the peers that it can reach. */
    boolean caughtUp() {
        return services.values().stream().noneMatch(ForwardedService::missesClosedFlows)
                && caughtUp
                && hadPeers == cluster.caughtUp();
    }

    /** Leaves the tables in the kernel. */
    void close() {
        if (closed) {
            return;
        }
        closed = true;
        await(steeringThread, () -> {});
        await(flowThread, this::closeSockets);
        steeringThread.shutdown();
        flowThread.shutdown();
    }

    private void steer() {
        once(steeringThread, steeringQueued, () -> {
            do {
                services.values().forEach(ForwardedService::steer);
            } while (!closed && services.values().stream().anyMatch(ForwardedService::fill));
        });
    }

    private void wake() {
        once(flowThread, turnQueued, this::turn);
    }

    private void once(ScheduledExecutorService thread, AtomicBoolean queued, Runnable task) {
        if (queued.compareAndSet(false, true)) {
            thread.execute(() -> {
                queued.set(false);
                try {
                    if (!closed) {
                        task.run();
                    }
                } catch (RuntimeException e) {
                    LOG.error("forwarding: a step failed and will be repeated", e);
                }
            });
        }
    }

    private void turn() {
        if (!paused && !changedBans.isEmpty()) {
            List<Block> changed = List.copyOf(changedBans);
            changed.forEach(changedBans::remove);
            services.values().forEach(service -> service.updateBans(changed));
        }
        long nowMillis = now();
        if (!paused && nowMillis >= pollAtMillis) {
            // A little early, so that the timer's jitter skips no poll.
            pollAtMillis = nowMillis + POLL_MILLIS * 3 / 4;
            poll();
            boolean sweeps = nowMillis >= sweepAtMillis;
            if (sweeps) {
                sweepAtMillis = nowMillis + SWEEP_MILLIS - POLL_MILLIS / 2;
                services.values().forEach(ForwardedService::sweep);
                reconcile();
            }
            count(sweeps);
        }
        boolean ready = services.values().stream().allMatch(ForwardedService::ready);
        if (host.inCluster()) {
            exchange(ready);
        }
        installed = ready && services.keySet().containsAll(wanted.keySet());
        states = services.values().stream()
                .map(service -> service.state(exchange))
                .toList();
    }

    private void poll() {
        for (ForwardedService service : services.values()) {
            if (service.awaitsDecision()) {
                service.install();
            }
            if (service.observe(services.values())) {
                pollAtMillis = now();
                wake();
            }
        }
    }

    private void count(boolean all) {
        InForce active = node.active();
        services.forEach((service, running) -> {
            Pool pool = pool(service);
            // In the middle of a reload, the counts of new endpoints would have no place yet.
            if (pool == null
                    || ((all || pool.endpoints().size() <= SMALL_POOL)
                            && active.pools().contains(pool))) {
                running.count(active);
            }
        });
    }

    private void exchange(boolean ready) {
        Map<Long, FlowExchange.Shared> logs = new TreeMap<>();
        services.values().forEach(service -> service.share(logs));
        List<Map.Entry<String, byte[]>> received = new ArrayList<>();
        inbox.drainTo(received);
        received.forEach(message -> exchange.receive(message.getKey(), message.getValue(), logs, now()));
        exchange.turn(logs, now());
        boolean hasPeers = cluster.caughtUp();
        if (hasPeers && !hadPeers) {
            reportsDueMillis = now() + REPORTS_ARRIVE_MILLIS;
        }
        caughtUp = ready && now() >= reportsDueMillis && exchange.caughtUp();
        hadPeers = hasPeers;
        services.values().forEach(ForwardedService::onExchanged);
    }

    private void reconcile() {
        Map<Service, Wanted> next = wanted;
        services.forEach((service, running) ->
                running.configure(next.containsKey(service) ? next.get(service).binding() : null));
        // Two modes cannot share an address and port, so a change between them does not wait for the flows.
        services.entrySet()
                .removeIf(each -> !next.containsKey(each.getKey())
                        && (each.getValue().finished() || next.keySet().stream().anyMatch(each.getKey()::sameSocket))
                        && each.getValue().remove());
        next.forEach((service, each) -> add(service).configure(each.binding()));
        services.values().forEach(ForwardedService::install);
        if (!services.isEmpty()) {
            steer();
        }
        if (timer == null && !services.isEmpty()) {
            timer = flowThread.scheduleWithFixedDelay(this::wake, POLL_MILLIS, POLL_MILLIS, TimeUnit.MILLISECONDS);
        } else if (timer != null && services.isEmpty()) {
            timer.cancel(false);
            timer = null;
            closeSockets();
        }
    }

    private ForwardedService add(Service service) {
        return services.computeIfAbsent(
                service, unused -> new ForwardedService(service, () -> wanted.get(service), host));
    }

    private @Nullable Pool pool(Service service) {
        Wanted each = wanted.get(service);
        return each == null ? null : each.pool();
    }

    private void closeSockets() {
        try {
            host.flows().close();
            host.decisions().close();
        } catch (IOException e) {
            LOG.debug("forwarding: cannot close a netlink socket", e);
        }
    }

    private static void await(ScheduledExecutorService thread, Runnable task) {
        try {
            thread.submit(task).get(WAIT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("forwarding: the update of the kernel has not finished", e);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }
}
