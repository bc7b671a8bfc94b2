package io.millrace.proxy.feature.forwarding;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.feature.bans.BanTable;
import io.millrace.proxy.feature.bans.Block;
import io.millrace.proxy.feature.forwarding.ForwardingConfig.Binding;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The running parts of one service. A step that fails is reported and tried again; it does not stop the other steps.
 *
 * <p>Threading: the flow thread, except for {@link #steer}.
 */
@NullMarked
final class ForwardedService {
    private static final Logger LOG = LoggerFactory.getLogger(ForwardedService.class);

    private static final long FAILURE_SHOWN_MILLIS = 5_000;
    private static final String BANS_FAILED = "cannot update the bans";

    /** What the services of a node share. Health decisions have their own socket, so they never wait for a dump of flows. */
    record Host(
            Netlink flows,
            Netlink decisions,
            FlowLog.Budget budget,
            int carrier,
            long owner,
            boolean inCluster,
            BanTable bans) {}

    private interface Step {
        void run() throws IOException;
    }

    private record Failure(String text, long atMillis) {}

    private final Service service;
    private final Host host;
    private final long id;
    private final Supplier<Forwarder.@Nullable Wanted> wanted;
    private final NftTable table;
    private final Installation installation;
    private final KernelBans bans;
    private final Targets targets;
    private final Steering steering;
    private final AccessGuard guard;
    private final FlowTracker flows;
    private final FlowTracker sessions;
    private final ServiceFigures figures;
    private final LastRise lastOmission = new LastRise();
    private final LastRise lastRestore = new LastRise();

    /** Endpoints, DOWN or in maintenance, whose flows this node has closed. */
    private final Set<InetSocketAddress> closedOnDown = new HashSet<>();

    /** {@link #closedOnDown} as of the last exchange with the peers. */
    private volatile Set<InetSocketAddress> closedAtExchange = Set.of();

    private @Nullable AccessConfig formerAccess;
    /** Null if only an earlier process had the service in its configuration. */
    private @Nullable Binding binding;

    private Policy policy = Policy.ADOPTED;
    private FlowTracker.Census census = FlowTracker.Census.NONE;
    private long epoch = Seeds.next();
    private boolean attached;
    private boolean loaded;
    private boolean behind;
    private int emptySweeps;
    private long restores;
    private volatile @Nullable Failure failure;

    /** {@code wanted} returns the active settings and pool, or null once the service is retired. */
    ForwardedService(Service service, Supplier<Forwarder.@Nullable Wanted> wanted, Host host) {
        this.service = service;
        this.wanted = wanted;
        this.host = host;
        this.figures = new ServiceFigures(service);
        this.id = HashKey.of(service.table());
        table = new NftTable(host.flows(), service);
        NftTable decisions = new NftTable(host.decisions(), service);
        installation = new Installation(service, host.flows(), host.owner());
        bans = new KernelBans(service, table, host.bans());
        targets = new Targets(decisions, service);
        steering = new Steering(decisions, service, targets);
        guard = new AccessGuard(steering, wanted);
        boolean direct = service.mode() == Mode.DIRECT;
        FlowStore store = direct
                ? new MapStore(
                        table,
                        KeyLayout.ofFlows(service),
                        targets,
                        service.tcp() ? List.of("flows", "closing") : List.of("flows"))
                : new NatStore(new Conntrack(host.flows(), service), targets);
        flows = new FlowTracker(
                host.budget(),
                store,
                ActivitySets.ofFlows(table, service),
                host.carrier(),
                () -> new FlowTracker.Limits(policy.flowMillis(), Ruleset.MAX_ELEMENTS, direct, host.inCluster()),
                keys -> installation.keepLocal(keys, policy));
        sessions = new FlowTracker(
                host.budget(),
                new MapStore(table, KeyLayout.ofSessions(service), targets, List.of("sessions")),
                ActivitySets.ofSessions(table, service),
                host.carrier(),
                () -> new FlowTracker.Limits(
                        policy.sessionMillis(),
                        policy.sessions() == null
                                ? Ruleset.MAX_ELEMENTS
                                : policy.sessions().size(),
                        false,
                        false),
                keys -> {});
    }

    /** Takes new settings, or retires the service for null. */
    void configure(@Nullable Binding next) {
        binding = next == null ? binding : next;
        policy = next == null ? policy.retire() : next.policy();
    }

    /** Applies the latest health decision. Threading: both forwarding threads. */
    void steer() {
        attempt("cannot update the endpoints", guard::steer);
    }

    private @Nullable Pool pool() {
        Forwarder.Wanted next = wanted.get();
        return next == null ? null : next.pool();
    }

    /** Continues that decision, and returns whether there was something to write. Threading: both forwarding threads. */
    boolean fill() {
        return !steering.filled() && attempt("cannot update the endpoints", steering::fill);
    }

    /** Brings the table in line with the settings. It does nothing if it is. */
    void install() {
        attempt("cannot install the rules", () -> {
            if (installation.detectDamage()) {
                LOG.warn(
                        "forwarding {}: another program removed or changed table {}; restoring it",
                        service,
                        service.table());
                steering.detach();
                attached = false;
                restores++;
            }
            if (!attached) {
                installation.createSets(policy);
                guard.attach();
                bans.forget();
                attached = true;
                attempt("cannot restore the flows", () -> {
                    updatePermits();
                    flows.restore(Forwarder.now());
                    sessions.restore(Forwarder.now());
                });
            }
            attempt(BANS_FAILED, () -> bans.update(List.of()));
            if (!guard.knowsRules() && awaitsFirstChecks()) {
                // An earlier process's endpoints stay until then, so its access list must stay too.
                return;
            }
            if (binding != null && guard.needsRulesFirst(binding)) {
                installRules();
            }
            steer();
            if (steering.decided() || policy.retired()) {
                installRules();
            }
        });
    }

    private void installRules() throws IOException {
        // The first packets must hash like those on other nodes. Later, the steering thread fills the buckets.
        while (!installation.hasRules() && fill()) {
            steer();
        }
        formerAccess = guard.beginLoad(binding, policy);
        Policy next = policy.withFormerAccess(formerAccess);
        try {
            installation.installRules(next, bans.rules());
        } finally {
            guard.endLoad(installation.has(next));
        }
        steer();
    }

    /** Writes the bans of these blocks, which have begun, changed or ended. */
    void updateBans(Collection<Block> changed) {
        String before = bans.rules();
        whenAttached(BANS_FAILED, () -> bans.update(changed));
        if (!bans.rules().equals(before)) {
            install();
        }
    }

    private boolean awaitsFirstChecks() {
        Pool current = pool();
        return current != null && steering.awaitsFirstChecks(current);
    }

    private String poolName() {
        return binding == null ? "-" : binding.pool().name();
    }

    /** Whether only a first health decision is missing for {@link #install} to finish. */
    boolean awaitsDecision() {
        return (!installation.hasRules() || formerAccess != null) && currentFailure() == null;
    }

    boolean ready() {
        return loaded && installation.hasRules();
    }

    /** Reads the kernel's reports, and applies {@code close-on}. Returns whether more reports may be waiting. */
    boolean observe(Collection<ForwardedService> all) {
        behind = false;
        whenAttached("cannot read the flows", () -> {
            if (!loaded) {
                flows.load(Forwarder.now());
                sessions.load(Forwarder.now());
                loaded = true;
            }
            // Taken first, so that the reports cover all flows from before the decision.
            Set<InetSocketAddress> down = steering.takeToClose();
            try {
                behind = flows.observe(Forwarder.now(), WallClock.source().millis(), record -> {});
            } finally {
                closeOnDown(down);
            }
            if (policy.sessions() != null) {
                List<FlowRecord> used = new ArrayList<>();
                behind |= sessions.observe(Forwarder.now(), WallClock.source().millis(), used::add);
                all.stream()
                        .filter(other -> !used.isEmpty() && sharesSessions(other))
                        .forEach(other -> other.merge(
                                other.sessions,
                                used.stream()
                                        .filter(record -> other.service.reaches(
                                                record.flow().endpoint()))
                                        .toList(),
                                FlowLog.LOCAL));
            }
        });
        return behind;
    }

    private boolean sharesSessions(ForwardedService other) {
        return other.id != id
                && other.loaded
                && other.policy.sessions() != null
                && other.poolName().equals(poolName());
    }

    private void closeOnDown(Set<InetSocketAddress> down) throws IOException {
        int closed = down.isEmpty()
                ? 0
                : flows.end(record -> down.contains(record.flow().endpoint()));
        if (closed > 0) {
            LOG.info("forwarding {}: close-on ends {} flows", service, closed);
            closedOnDown.addAll(down);
        }
        if (closedOnDown.retainAll(steering.placement().down())) {
            // The fault may have been this node's own. Peers that saw no failure still have the flows.
            epoch = Seeds.next();
        }
    }

    /** As {@link KernelFlows#end}. */
    int disconnect(
            @Nullable Predicate<InetAddress> client, @Nullable String pool, @Nullable InetSocketAddress endpoint) {
        if (!attached || (pool != null && !pool.equals(poolName()))) {
            return 0;
        }
        int[] carried = {0};
        try {
            flows.end(record -> {
                boolean selected = !record.flow().isClosed()
                        && (endpoint == null || endpoint.equals(record.flow().endpoint()))
                        && (client == null
                                || client.test(IpLiteral.ofBytes(record.key().address(service.ipv4()))));
                carried[0] += selected && record.carrier() == host.carrier() ? 1 : 0;
                return selected;
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return carried[0];
    }

    void onExchanged() {
        closedAtExchange = Set.copyOf(closedOnDown);
    }

    /** Whether an endpoint is back, and the peers have not been asked for its closed flows yet. Threading: any. */
    boolean missesClosedFlows() {
        Pool current = pool();
        Routing routing = current == null ? null : current.decisionOrNull();
        return current != null
                && routing != null
                && !IntStream.concat(routing.down().stream(), routing.maintenance().stream())
                        .mapToObj(index -> current.endpoints().get(index).address())
                        .toList()
                        .containsAll(closedAtExchange);
    }

    /** Applies timeouts and repairs the kernel's entries. Called once a second. */
    void sweep() {
        whenAttached("cannot update the flows", () -> {
            if (!loaded) {
                return;
            }
            updatePermits();
            bans.endFlows(flows);
            if (!service.tcp() && steering.placed()) {
                endDisplacedFlows();
            }
            Placement placement = steering.placement();
            census = flows.sweep(Forwarder.now());
            boolean drained =
                    policy.retired() && census.used().isEmpty() && !DirectRules.hasPartlyOpenFlows(service, table);
            emptySweeps = drained ? emptySweeps + 1 : 0;
            Set<InetSocketAddress> used =
                    new HashSet<>(sessions.sweep(Forwarder.now()).used());
            Stream.of(census.used(), placement.keepers(), placement.unusable()).forEach(used::addAll);
            if (!placement.equals(Placement.NONE)) {
                targets.sweep(used);
            }
            sessions.repair(Forwarder.now());
            flows.repair(Forwarder.now());
        });
    }

    private void updatePermits() throws IOException {
        HoldPermit.update(service, table);
        if (host.inCluster() && service.tcp() && service.mode() == Mode.DIRECT) {
            new Permit(table, "copy_permit").update(true);
        }
    }

    /** Ends the UDP flows that this node sends to a failed or removed endpoint. */
    private void endDisplacedFlows() throws IOException {
        Placement placement = steering.placement();
        int ended = flows.end(record -> record.carrier() == host.carrier()
                && !placement.keepers().contains(record.flow().endpoint()));
        if (ended > 0 && placement.shares().isEmpty()) {
            // This node may be cut off. It then needs its peers' copies when it returns.
            closedOnDown.addAll(placement.down());
        }
    }

    /** Passes on what the kernel has counted since the last call. */
    void count(InForce active) {
        if (binding != null) {
            figures.bind(binding, active);
        }
        whenAttached("cannot read the counters", () -> figures.add(targets.count(), census.carried(), Forwarder.now()));
    }

    /** Adds its logs, by the numbers that all nodes give them. */
    void share(Map<Long, FlowExchange.Shared> logs) {
        if (loaded && attached) {
            logs.put(id, shared(flows));
            if (policy.sessions() != null) {
                logs.put(id + 1, shared(sessions));
            }
        }
    }

    private FlowExchange.Shared shared(FlowTracker tracker) {
        return new FlowExchange.Shared(
                service, tracker.log, epoch, (records, source) -> merge(tracker, records, source));
    }

    private void merge(FlowTracker tracker, List<FlowRecord> records, long source) {
        attempt("cannot copy flows", () -> tracker.merge(records, source, Forwarder.now()));
    }

    /** Whether it is retired and its flows have ended. The wait covers handshakes, and lets peers read the last records. */
    boolean finished() {
        return policy.retired() && (emptySweeps >= 2 || !service.tcp());
    }

    /** Removes its table and flows. Returns false if that failed. */
    boolean remove() {
        steering.detach();
        attached = false;
        flows.log.clear();
        sessions.log.clear();
        figures.clear();
        return attempt("cannot remove the rules", () -> Installation.remove(service, host.flows()));
    }

    ServiceState state(FlowExchange exchange) {
        long omitted = flows.omitted() + sessions.omitted();
        return new ServiceState(
                service,
                binding == null ? "-" : binding.listener().name(),
                poolName(),
                installation.hasRules(),
                policy.retired(),
                census,
                sessions.log.size(),
                omitted,
                lastOmission.isRecent(omitted, Forwarder.now()),
                restores,
                lastRestore.isRecent(restores, Forwarder.now()),
                figures.endpoints(),
                exchange.peersOf(id),
                currentFailure());
    }

    private void whenAttached(String what, Step step) {
        if (attached) {
            attempt(what, () -> {
                try {
                    step.run();
                } catch (Netlink.KernelException e) {
                    long before = restores;
                    if (e.errno == Netlink.ENOENT) {
                        install();
                    }
                    if (restores == before) {
                        throw e;
                    }
                }
            });
        }
    }

    private boolean attempt(String what, Step step) {
        try {
            step.run();
            return true;
        } catch (IOException | RuntimeException e) {
            String text = what + ": " + (e instanceof IOException ? e.getMessage() : e);
            if (currentFailure() == null) {
                LOG.warn("forwarding {}: {}", service, text, e instanceof IOException ? null : e);
            }
            failure = new Failure(text, Forwarder.now());
            return false;
        }
    }

    private @Nullable String currentFailure() {
        Failure last = failure;
        return last == null || Forwarder.now() - last.atMillis() > FAILURE_SHOWN_MILLIS ? null : last.text();
    }
}
