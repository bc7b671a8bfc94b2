package io.millrace.proxy.feature.kubernetes;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.NodePart;
import io.millrace.proxy.feature.discovery.DepartedOverrides;
import io.millrace.proxy.feature.discovery.RegistryClients;
import io.millrace.proxy.feature.discovery.RegistryServer;
import io.millrace.proxy.feature.discovery.UpdateRest;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.feature.kubernetes.api.Watches;
import io.millrace.proxy.feature.kubernetes.model.Budget;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.feature.kubernetes.model.Machine;
import io.millrace.proxy.feature.kubernetes.status.ApiCalls;
import io.millrace.proxy.feature.kubernetes.status.StatusWriter;
import io.millrace.proxy.net.loop.NanoClock;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows one API server: it applies the changes of the objects to the node, and has their status written.
 *
 * <p>Threading: {@link #translate} and its commit run under the node's lock; all else on any thread.
 */
@NullMarked
final class Controller implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Controller.class);
    private static final Duration FIRST_LISTS = Duration.ofSeconds(20);

    /** No client waits for a successor, and it may get little CPU time. The upgrade's own timeout also applies. */
    private static final Duration SUCCESSOR_LISTS = Duration.ofMinutes(3);

    /** How long a change waits for objects that were left out. All other changes wait with it. */
    private static final Duration FURTHER_LISTS = Duration.ofSeconds(5);

    /** Objects that are applied together arrive within this time. */
    private static final long COLLECT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** The least time between two updates, so that a flood of changes leaves CPU time for the traffic. */
    private static final long SPACING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** After an outage, changes wait this long at most for the lists of the other kinds. */
    private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(20);

    private static final long RECHECK_SECONDS = 5;
    private static final int MAX_WARNINGS = 100;

    private final NodeContext node;
    private final KubernetesConfig settings;
    private final Budget.Limits limits =
            Budget.Limits.ofHeap(Runtime.getRuntime().maxMemory());
    private final ObjectStore store;
    private final Budget budget = new Budget(limits);
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-kubernetes");
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final AtomicInteger changes = new AtomicInteger();
    private final LongAdder updates = new LongAdder();
    private final ApiCalls api;
    private final Watches watches;
    private final DepartedOverrides departed;
    private volatile List<PoolConfig> filePools = List.of();
    private @Nullable Inputs inputs;

    /** The latest translation of all objects; null if that has failed. */
    private @Nullable Translation latest;

    /** The translation that {@link #warnings} are of. */
    private @Nullable Translation committed;

    private volatile Set<InetAddress> localAddresses = Set.of();
    private volatile @Nullable StatusWriter writer;
    private volatile List<String> warnings = List.of();
    private volatile Map<GatewayService.Owner, String> serviceRefusals = Map.of();
    private volatile boolean applied;
    private volatile boolean complete;
    private volatile boolean lacksPolicies;

    private volatile @Nullable String failure;
    private volatile long lastUpdateNanos = NanoClock.now();
    private volatile long restNanos = SPACING_NANOS;

    /** The revision of the EndpointSlices when the last update began. */
    private volatile long sliceRevision;

    /** The listeners of Gateways that could not be opened since the last {@link #recheck}. */
    private volatile List<ListenerConfig> unbound = List.of();

    Controller(NodeContext node, KubernetesConfig settings, RegistryServer server) {
        RegistryClients clients = new RegistryClients(node.http());
        this.node = node;
        this.departed = new DepartedOverrides(node);
        this.settings = settings;
        this.store = new ObjectStore(limits.objectBytes(), settings.className());
        this.api = (method, path, body) -> clients.callKubernetes(server, method, path, body);
        this.watches = new Watches(
                clients, server, store, HostRecord.key(settings), NanoClock::now, this::onChange, this::onEvent);
    }

    /** Starts to watch, and waits a while for the first lists. Returns why they are missing; null if they have arrived. */
    @Nullable
    String start() {
        readLocalAddresses();
        var unused = thread.scheduleWithFixedDelay(this::recheck, RECHECK_SECONDS, RECHECK_SECONDS, TimeUnit.SECONDS);
        try {
            watches.start(firstListsTimeout());
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
        return watches.listed() ? null : watches.problem();
    }

    private Duration firstListsTimeout() {
        return node.inheritance().waiting() ? SUCCESSOR_LISTS : FIRST_LISTS;
    }

    /** Whether it has the API server and the Lease of these settings. */
    boolean suits(KubernetesConfig next) {
        return Objects.equals(settings.server(), next.server())
                && settings.className().equals(next.className())
                && settings.namespace().equals(next.namespace());
    }

    /** A port that cannot be bound fails only the Gateway that asks for it. */
    NodePart.Prepared<Config> translate(Config file) {
        Inputs current = inputs == null ? new Inputs(store, file) : inputs.withFile(file);
        // A reload needs the memory of the old results. If it fails, the next update computes them again.
        inputs = current;
        boolean listed = watches.listed();
        Map<Machine.Binds, String> problems = new HashMap<>();
        List<ListenerConfig> failing = probe(unbound, problems);
        Machine machine = new Machine(localAddresses, Map.copyOf(problems), serviceRefusals);
        latest = listed ? latest : null;
        Translation first =
                listed ? translateWithAllUsed(current, machine) : current.run(machine, Translation::waiting);
        List<ListenerConfig> listeners = first.config().listeners();
        Translation result =
                failing.addAll(probe(listeners.subList(file.listeners().size(), listeners.size()), problems))
                        ? translateAll(current, new Machine(localAddresses, problems, serviceRefusals))
                        : first;
        unbound = failing;

        return new NodePart.Prepared<>(
                result.config(),
                () -> {
                    filePools = file.pools();
                    commit(result);
                },
                () -> {});
    }

    private Translation translateAll(Inputs current, Machine machine) {
        Translation before = latest;
        latest = null;
        latest = Translation.after(before, current, machine, budget);
        return latest;
    }

    /** A translation can need objects that were left out as unused, and those can name further ones. */
    private Translation translateWithAllUsed(Inputs current, Machine machine) {
        long deadlineNanos = NanoClock.now() + (applied ? FURTHER_LISTS : firstListsTimeout()).toNanos();
        while (true) {
            long beganNanos = NanoClock.now();
            Translation result;
            synchronized (store) {
                result = translateAll(current, machine);
                complete = store.isComplete();
                lacksPolicies = store.shortage().policiesUnknown() && result.needsPolicies();
            }
            // A large translation must not use up the time for the lists.
            deadlineNanos += NanoClock.now() - beganNanos;
            try {
                if (complete || !watches.complete(deadlineNanos)) {
                    return result;
                }
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                return result;
            }
        }
    }

    /** Why the last translation must not replace a node that serves; null if it had all its objects, as far as they fit. */
    @Nullable
    String missing() {
        return !complete
                ? "cannot list all objects in use in time"
                : lacksPolicies
                        ? "the routes of Gateways need the list of backendtlspolicies (expected: the ClusterRole of this version's chart)"
                        : null;
    }

    /** Returns the listeners that cannot be opened, and adds the reasons to {@code problems}. */
    private List<ListenerConfig> probe(List<ListenerConfig> listeners, Map<Machine.Binds, String> problems) {
        List<ListenerConfig> failing = new ArrayList<>();
        for (ListenerConfig listener : listeners) {
            String problem = node.bindProblem(listener);
            if (problem != null) {
                problems.put(new Machine.Binds(listener.binds(), listener.protocol() == Protocol.UDP), problem);
                failing.add(listener.with(List.of(), null));
            }
        }
        return failing;
    }

    private void commit(Translation result) {
        if (committed == null || !committed.reportsAs(result)) {
            List<String> next = result.allWarnings().limit(MAX_WARNINGS).toList();
            next.stream().filter(text -> !warnings.contains(text)).forEach(text -> LOG.warn("kubernetes: {}", text));
            warnings = next;
        }
        committed = result;
        applied = applied || missing() == null;
        failure = null;
        updates.increment();
        StatusWriter running = writer;
        if (running == null) {
            running = new StatusWriter(
                    api,
                    store,
                    settings,
                    result.config().node().name(),
                    () -> problem() == null && !node.stopping(),
                    this::onServiceRefusals);
            writer = running;
        }
        if (complete) {
            // The listeners commit after this part. The thread is free once they have, so status never precedes its
            // change.
            thread.execute(
                    () -> Objects.requireNonNull(writer).report(result.reports(), result.hosts(), result.services()));
        }
    }

    private void onChange() {
        changes.incrementAndGet();
        if (watches.listed() && scheduled.compareAndSet(false, true)) {
            long sinceNanos = NanoClock.now();
            var unused = thread.schedule(() -> apply(sinceNanos), COLLECT_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    private void onServiceRefusals(Map<GatewayService.Owner, String> refusals) {
        if (!refusals.equals(serviceRefusals)) {
            serviceRefusals = refusals;
            onChange();
        }
    }

    private void onEvent() {
        StatusWriter running = writer;
        if (running != null) {
            running.wake();
        }
    }

    private void apply(long sinceNanos) {
        boolean held = watches.catchingUp() && NanoClock.now() - sinceNanos < CATCH_UP_NANOS;
        long slices = store.revision(ObjectKind.ENDPOINT_SLICE);
        // A changed pod ends a longer rest, because it may be terminating.
        long dueNanos = lastUpdateNanos + (slices == sliceRevision ? restNanos : SPACING_NANOS);
        long waitNanos = held ? SPACING_NANOS : Math.min(SPACING_NANOS, dueNanos - NanoClock.now());
        if (waitNanos > 0) {
            var unused = thread.schedule(() -> apply(sinceNanos), waitNanos, TimeUnit.NANOSECONDS);
            return;
        }
        scheduled.set(false);
        sliceRevision = slices;
        int batch = changes.getAndSet(0);
        long beganNanos = NanoClock.now();
        try {
            node.refreshConfig();
        } catch (ConfigChangeException | RuntimeException | VirtualMachineError e) {
            String text = "cannot apply the objects: " + (e instanceof ConfigChangeException ? e.getMessage() : e);
            if (!text.equals(failure) && !thread.isShutdown()) {
                LOG.error("kubernetes: {}", text, e instanceof ConfigChangeException ? null : e);
            }
            failure = text;
        }
        lastUpdateNanos = NanoClock.now();
        restNanos = Math.max(SPACING_NANOS, UpdateRest.nanos(lastUpdateNanos - beganNanos, batch));
    }

    /** Nothing announces that a port has become free, or that the machine has another address. */
    private void recheck() {
        if (readLocalAddresses() || failure != null || !complete || !unbound.isEmpty()) {
            unbound = List.of();
            onChange();
        }
        if (node.serving()) {
            departed.sweep(this::contributes, pool -> problem() != null, NanoClock.now());
        }
    }

    private boolean contributes(String pool) {
        return filePools.stream().map(PoolConfig::name).noneMatch(pool::equals)
                && node.active().config().pools().stream().map(PoolConfig::name).anyMatch(pool::equals);
    }

    /** Returns whether they have changed. */
    private boolean readLocalAddresses() {
        Set<InetAddress> before = localAddresses;
        try {
            localAddresses = NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .collect(Collectors.toSet());
        } catch (SocketException e) {
            LOG.debug("kubernetes: cannot list the local addresses", e);
        }
        return !before.equals(localAddresses);
    }

    /** Whether the first lists are in the active configuration. */
    boolean applied() {
        return applied;
    }

    /** Why the configuration may be out of date; null if it is current. */
    @Nullable
    String problem() {
        return failure != null ? failure : watches.problem();
    }

    KubernetesReport report() {
        StatusWriter running = writer;
        Stream<String> ignored = store.ignored().stream()
                .map(key -> key + ": ignored, because the objects of its namespace take too much memory");
        return new KubernetesReport(
                settings.className(),
                applied,
                running != null && running.isLeader(),
                Stream.of(ObjectKind.values()).mapToInt(store::count).sum(),
                updates.sum(),
                problem(),
                running == null ? null : running.problem(),
                Stream.concat(watches.warnings(), Stream.concat(ignored, warnings.stream()))
                        .limit(MAX_WARNINGS)
                        .toList());
    }

    /** The thread is not interrupted, because it may be applying a change. */
    @Override
    public void close() {
        thread.shutdown();
        watches.close();
        StatusWriter running = writer;
        if (running != null) {
            running.close();
        }
    }
}
