package io.millrace.proxy.node;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.BandwidthGroupConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.VirtualAddresses;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.NodePart;
import io.millrace.proxy.net.bandwidth.BandwidthGroup;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.SocketFile;
import io.millrace.proxy.net.socket.SocketPermissions;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.InheritedSockets;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.RequestSample.SampledRequest;
import io.millrace.proxy.traffic.http.upstream.HttpUpstreams;
import io.millrace.proxy.traffic.listener.Admission;
import io.millrace.proxy.traffic.listener.BindCheck;
import io.millrace.proxy.traffic.listener.BindException;
import io.millrace.proxy.traffic.listener.BoundAddress;
import io.millrace.proxy.traffic.listener.BoundSocket;
import io.millrace.proxy.traffic.listener.Listener;
import io.millrace.proxy.traffic.listener.ListenerSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The listeners of a node, by name, and their listening sockets. A reload keeps the socket of an unchanged address. */
@NullMarked
final class NodeListeners implements NodePart<Map<String, Listener>> {

    /** Identifies a bind across reloads: by its address, or for port 0 by its position in the listener. */
    private record BindKey(
            boolean datagrams,
            InetSocketAddress address,
            @Nullable String listener,
            int index) {
        static BindKey of(ListenerConfig listener, int index) {
            InetSocketAddress address = listener.binds().get(index);
            boolean datagrams = listener.protocol() == Protocol.UDP;
            return address.getPort() == 0 && !UnixAddress.isUnix(address)
                    ? new BindKey(datagrams, address, listener.name(), index)
                    : new BindKey(datagrams, address, null, 0);
        }

        /** The same identity across an upgrade. */
        String text() {
            String key = InheritedSockets.key(datagrams ? "udp" : "tcp", address);
            return listener == null ? key : key + " " + index + " " + listener;
        }
    }

    /** @param permissions null unless it is a Unix socket */
    private record Binding(
            BoundSocket socket,
            BoundAddress owner,
            ListenerConfig config,
            @Nullable SocketPermissions permissions) {}

    /** For port 0, the system chooses a TCP port whose UDP twin may be in use. */
    private static final int HTTP3_PORT_ATTEMPTS = 3;

    private final Workers workers;
    private final Inheritance inheritance;
    private final ListenerUpgrade upgrade;
    private final NodeQuic quic;
    private final RangeResources ranges;
    private final DrainingSockets draining = new DrainingSockets(local -> covering(local, null));
    private final List<HttpWorker> httpWorkers;
    private final Admission admission;
    private final Supplier<Map<String, ListenerSettings>> settings;
    private Map<String, Listener> listeners = Map.of();
    private volatile Map<BindKey, Binding> bindings = Map.of();
    private volatile SocketsByPort streamsByPort = new SocketsByPort(List.of());
    private Map<String, BandwidthGroup> bandwidthGroups = Map.of();

    NodeListeners(
            Workers workers,
            Admission admission,
            Supplier<Map<String, ListenerSettings>> settings,
            Inheritance inheritance) {
        this.inheritance = inheritance;
        this.quic = new NodeQuic(workers, inheritance);
        this.upgrade = new ListenerUpgrade(workers, this::sockets, this::streamSockets, quic, inheritance);
        this.workers = workers;
        this.ranges = new RangeResources(workers.count(), workers.all().get(0).transport());
        this.httpWorkers = workers.all().stream()
                .map(worker -> new HttpWorker(worker, HttpUpstreams::new))
                .toList();
        this.admission = admission;
        this.settings = settings;
    }

    /** Fails if an address is in use or not this machine's. No client can connect meanwhile. */
    void checkAddresses(Config first) throws ConfigChangeException {
        SocketPreflight.check(first, workers.all().get(0).transport());
        ranges.check(first, this::isNew);
        for (ListenerConfig config : first.listeners()) {
            String problem = bindProblem(config, first.virtualAddresses());
            if (problem != null) {
                throw new ConfigChangeException(problem);
            }
        }
    }

    @Nullable
    String bindProblem(ListenerConfig config, VirtualAddresses ha) {
        SocketsByPort own = new SocketsByPort(sockets());
        try {
            for (int index = 0; index < config.binds().size(); index++) {
                if (isNew(config, index)) {
                    checkAddress(BindKey.of(config, index), config, ha, own);
                }
            }
            return null;
        } catch (BindException e) {
            return e.getMessage();
        }
    }

    private boolean isNew(ListenerConfig config, int index) {
        BindKey key = BindKey.of(config, index);
        return !bindings.containsKey(key) && inheritance.sockets().bound(key.text()) == null;
    }

    private static boolean overlapsOwn(BindKey key, SocketsByPort sockets) {
        return sockets.at(key.address().getPort(), key.datagrams())
                .map(BoundSocket::bound)
                .anyMatch(own -> own.equals(key.address())
                        || own.getAddress().isAnyLocalAddress()
                        || key.address().getAddress().isAnyLocalAddress());
    }

    private void checkAddress(BindKey key, ListenerConfig config, VirtualAddresses ha, SocketsByPort own)
            throws BindException {
        InetSocketAddress address = key.address();
        if (UnixAddress.isUnix(address)) {
            try {
                Path path = SocketFile.pathOf(address);
                SocketFile.removeStale(path, SocketPermissions.resolve(path, config.socketFile()));
                return;
            } catch (IOException e) {
                throw cannotBindUnix(key, config, e);
            }
        }
        boolean virtual = ha.isVirtual(address.getAddress());
        boolean portIsOurs = overlapsOwn(key, own) || inheritance.sockets().overlaps(key.datagrams(), address);
        BindCheck.check(config, address, portIsOurs, virtual, false);
        if (NodeQuic.serves(config)) {
            BindCheck.check(config, address, portIsOurs, virtual, true);
        }
    }

    /** Binds the new addresses. Their connections wait in the kernel until the commit. */
    @Override
    public Prepared<Map<String, Listener>> prepare(Config next) throws ConfigChangeException {
        SocketPreflight.check(next, workers.all().get(0).transport());
        return bind(next, true);
    }

    @Override
    public Prepared<Map<String, Listener>> refresh(Config next) throws ConfigChangeException {
        return bind(next, false);
    }

    private Prepared<Map<String, Listener>> bind(Config next, boolean reload) throws ConfigChangeException {
        ranges.check(next, this::isNew);
        boolean anyPort = next.listeners().stream()
                .filter(ListenerConfig::http3)
                .flatMap(listener -> listener.binds().stream())
                .anyMatch(bind -> bind.getPort() == 0);
        for (int attempt = 1; ; attempt++) {
            try {
                return bindAll(next, reload);
            } catch (BindException e) {
                if (!anyPort || attempt == HTTP3_PORT_ATTEMPTS) {
                    throw new ConfigChangeException(e.getMessage());
                }
            }
        }
    }

    private Prepared<Map<String, Listener>> bindAll(Config next, boolean reload) throws BindException {
        Map<String, Listener> nextListeners = new LinkedHashMap<>();
        Map<BindKey, Binding> nextBindings = new LinkedHashMap<>();
        List<BoundSocket> opened = new ArrayList<>();
        SocketsByPort held = new SocketsByPort(sockets());
        NodeQuic.Change quicChange = quic.new Change();
        Runnable abort = () -> {
            opened.forEach(BoundSocket::close);
            quicChange.abort();
        };
        try {
            for (ListenerConfig config : next.listeners()) {
                Listener listener = listenerFor(config);
                nextListeners.put(config.name(), listener);
                for (int index = 0; index < config.binds().size(); index++) {
                    BindKey key = BindKey.of(config, index);
                    Binding kept = bindings.get(key);
                    BoundAddress owner = kept != null && kept.owner().listener().equals(listener)
                            ? kept.owner()
                            : new BoundAddress(listener);
                    if (UnixAddress.isUnix(key.address())) {
                        nextBindings.put(
                                key,
                                reload || kept == null
                                        ? bindUnix(key, owner, config, opened)
                                        : new Binding(kept.socket(), owner, config, kept.permissions()));
                        continue;
                    }
                    BoundSocket socket =
                            kept == null ? open(key, owner, config, next.virtualAddresses(), held) : kept.socket();
                    if (kept == null) {
                        opened.add(socket);
                        held.add(socket);
                    }
                    nextBindings.put(key, new Binding(socket, owner, config, null));
                    if (NodeQuic.serves(config)) {
                        quicChange.bind(
                                socket,
                                owner,
                                held.holds(socket.bound().getPort(), true),
                                next.virtualAddresses().isVirtual(key.address().getAddress()));
                    }
                }
            }
        } catch (BindException e) {
            abort.run();
            throw e;
        }
        Set<BoundAddress> lost =
                bindings.values().stream().map(Binding::owner).collect(Collectors.toCollection(HashSet::new));
        nextBindings.values().forEach(binding -> lost.remove(binding.owner()));
        lost.forEach(BoundAddress::freeze);
        return new Prepared<>(
                nextListeners,
                () -> {
                    lost.forEach(BoundAddress::drain);
                    commit(nextListeners, nextBindings);
                    // The drain comes last, when no socket accepts for a lost address any more.
                    drainLost(lost, quicChange.commit(next));
                },
                () -> {
                    lost.forEach(BoundAddress::unfreeze);
                    abort.run();
                });
    }

    private Listener listenerFor(ListenerConfig config) {
        Listener running = listeners.get(config.name());
        return running != null && running.protocol() == config.protocol()
                ? running
                : new Listener(config.name(), config.protocol(), settings, admission, httpWorkers);
    }

    private BoundSocket open(
            BindKey key, BoundAddress owner, ListenerConfig config, VirtualAddresses ha, SocketsByPort held)
            throws BindException {
        int port = key.address().getPort();
        boolean portIsOurs = held.holds(port, key.datagrams()) || (key.datagrams() && quic.holds(port));
        boolean virtual = ha.isVirtual(key.address().getAddress());
        BoundSocket socket = new BoundSocket(workers, key.text(), key.address(), owner, inheritance);
        if (RangeResources.usesOneWorker(config, port)) {
            socket.useOneWorker();
        }
        socket.bind(portIsOurs, virtual);
        socket.keepAlive(config.keepalive());
        return socket;
    }

    /** Keeps an open socket unless it has lost its file. */
    private Binding bindUnix(BindKey key, BoundAddress owner, ListenerConfig config, List<BoundSocket> opened)
            throws BindException {
        Binding known = bindings.get(key);
        Binding kept = known == null || known.socket().lostFile() ? null : known;
        if (kept != null && kept.config().socketFile().equals(config.socketFile())) {
            return new Binding(kept.socket(), owner, config, kept.permissions());
        }
        try {
            SocketPermissions permissions =
                    SocketPermissions.resolve(SocketFile.pathOf(key.address()), config.socketFile());
            if (kept != null) {
                return new Binding(kept.socket(), owner, config, permissions);
            }
            BoundSocket socket = new BoundSocket(workers, key.text(), key.address(), owner, inheritance);
            socket.bindUnix(permissions);
            opened.add(socket);
            return new Binding(socket, owner, config, permissions);
        } catch (IOException e) {
            throw cannotBindUnix(key, config, e);
        }
    }

    private static BindException cannotBindUnix(BindKey key, ListenerConfig config, IOException cause) {
        return new BindException(
                "listener " + config.name() + ": cannot bind " + key.text() + ": " + cause.getMessage());
    }

    private void commit(Map<String, Listener> nextListeners, Map<BindKey, Binding> nextBindings) {
        listeners = nextListeners;
        findHeirs(nextBindings.values());
        listeners.values().forEach(Listener::rememberSettings);
        joinBandwidthGroups(nextBindings.values());
        for (Binding binding : nextBindings.values()) {
            binding.socket().handTo(binding.owner());
            binding.socket().keepAlive(binding.config().keepalive());
            binding.socket().permit(binding.permissions());
            binding.socket().startAccepting();
        }
        Map<BindKey, Binding> before = bindings;
        bindings = nextBindings;
        streamsByPort = new SocketsByPort(streamSockets());
        before.forEach((key, binding) -> {
            Binding next = nextBindings.get(key);
            if (next == null || !next.socket().equals(binding.socket())) {
                draining.add(binding.socket());
            }
        });
        draining.follow(listeners.values());
        if (inheritance.waiting()) {
            streamSockets().forEach(own -> draining.inheritOverlapping(own, workers, inheritance));
        }
        admission.onLimitsChanged();
    }

    /** Links each lost address to the one that gets its clients. That one's listener counts those of a removed one. */
    private void findHeirs(Collection<Binding> next) {
        Set<BoundAddress> known = bindings.values().stream().map(Binding::owner).collect(Collectors.toSet());
        next.stream()
                .map(Binding::owner)
                .filter(address -> !known.contains(address))
                .forEach(address -> address.countFor(address.listener()));
        Set<Listener> counted = new HashSet<>(listeners.values());
        Map<Integer, List<Binding>> byPort = next.stream()
                .collect(Collectors.groupingBy(
                        binding -> binding.socket().bound().getPort()));
        for (BoundSocket old :
                sockets().stream().filter(each -> !each.address().accepting()).toList()) {
            byPort.getOrDefault(old.bound().getPort(), List.of()).stream()
                    .filter(binding -> binding.socket().sharesClients(old))
                    .map(Binding::owner)
                    .findFirst()
                    .ifPresent(heir -> {
                        old.address().heir(heir);
                        if (counted.add(old.owner())) {
                            old.owner().counted().forEach(address -> address.countFor(heir.listener()));
                        }
                    });
        }
    }

    /** Who has this address now: the {@code preferred} listener, else as the kernel chooses. Threading: any thread. */
    @Nullable
    BoundAddress covering(InetSocketAddress local, @Nullable String preferred) {
        Predicate<BoundSocket> own = socket -> socket.owner().name().equals(preferred);
        Predicate<BoundSocket> exact = socket -> socket.bound().equals(local);
        return streamsByPort
                .at(local.getPort(), false)
                .filter(socket -> socket.covers(local))
                .max(Comparator.comparing(own::test).thenComparing(exact::test))
                .map(BoundSocket::address)
                .orElse(null);
    }

    /** A group that keeps its name keeps its queues and counters. */
    private void joinBandwidthGroups(Collection<Binding> next) {
        Map<String, BandwidthGroup> groups = new HashMap<>();
        for (Binding binding : next) {
            BandwidthGroupConfig config = binding.config().bandwidthGroup();
            BandwidthGroup group = null;
            if (config != null) {
                group = groups.computeIfAbsent(
                        config.name(),
                        name -> bandwidthGroups.getOrDefault(name, new BandwidthGroup(name, config.bitsPerSecond())));
                group.bitsPerSecond(config.bitsPerSecond());
            }
            binding.owner().listener().bandwidthGroup(group);
        }
        bandwidthGroups = groups;
    }

    /** Follows the switch to {@code next}. It visits the connections only if the passthrough routes have changed. */
    void endRevokedPassthrough(Config before, Config next) {
        if (!passthrough(before).equals(passthrough(next))) {
            workers.onEach(worker -> worker.connections().forEach(connection -> {
                if (connection.owner().address() instanceof BoundAddress address) {
                    address.listener().endIfPassthroughRevoked(connection);
                }
            }));
        }
    }

    private static Map<String, List<RouteConfig>> passthrough(Config config) {
        return config.listeners().stream()
                .filter(listener -> !listener.passthrough().isEmpty())
                .collect(Collectors.toMap(ListenerConfig::name, ListenerConfig::passthrough));
    }

    private void drainLost(Set<BoundAddress> lost, Set<BoundAddress> withoutQuic) {
        if (!lost.isEmpty() || !withoutQuic.isEmpty()) {
            drain(connection -> lost.contains(connection.owner().address())
                    || (connection.overQuic()
                            && withoutQuic.contains(connection.owner().address())));
        }
    }

    private void drain(Predicate<DownstreamConnection> which) {
        workers.onEach(worker -> worker.connections().forEach(connection -> {
            if (which.test(connection)) {
                connection.drain();
            }
        }));
    }

    /** Threading: any thread but a worker. */
    List<SampledRequest> recentRequests() {
        Queue<SampledRequest> requests = new ConcurrentLinkedQueue<>();
        workers.onEach(worker ->
                requests.addAll(httpWorkers.get(worker.index()).sample().recent(worker.nowNanos())));
        return List.copyOf(requests);
    }

    Map<String, Listener> byName() {
        return listeners;
    }

    /** Those of the active configuration. */
    List<BoundSocket> activeSockets() {
        return Stream.concat(bindings.values().stream().map(Binding::socket), quic.sockets())
                .toList();
    }

    private List<BoundSocket> sockets() {
        return Stream.concat(activeSockets().stream(), draining.unfinished()).toList();
    }

    /** Those that accept TCP or Unix connections. Threading: any thread. */
    List<BoundSocket> streamSockets() {
        return bindings.values().stream()
                .map(Binding::socket)
                .filter(socket -> !socket.datagrams())
                .toList();
    }

    /** The bound addresses of a listener; empty for an unknown one. */
    List<InetSocketAddress> addresses(String listener) {
        return bindings.values().stream()
                .filter(binding -> binding.config().name().equals(listener))
                .map(binding -> binding.socket().bound())
                .toList();
    }

    UpgradePart upgrade() {
        return upgrade;
    }

    /** Stops accepting, and asks every connection to close after its current work. */
    void shutDown() {
        sockets().forEach(BoundSocket::shut);
        drain(connection -> true);
    }

    /** Aborts the remaining connections and closes the sockets. */
    @Override
    public void close() {
        workers.onEach(worker -> worker.connections().forEach(DownstreamConnection::abort));
        bindings.values().forEach(binding -> binding.socket().close());
        draining.unfinished().forEach(BoundSocket::close);
        quic.close();
        upgrade.close();
    }
}
