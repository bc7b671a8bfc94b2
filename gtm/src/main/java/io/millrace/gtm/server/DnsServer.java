package io.millrace.gtm.server;

import io.millrace.gtm.zone.Zones;
import io.netty.channel.ChannelException;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An authoritative DNS server on UDP and TCP. Starting and reloading are the same two steps: {@link #prepare}, which
 * may fail, and {@link Prepared#commit}, which loses no query on an address that stays.
 *
 * <p>One thread at a time prepares, commits, aborts and closes. Any thread may call the other methods.
 */
@NullMarked
public final class DnsServer implements AutoCloseable {

    /** A configuration whose sockets are bound but not yet served. Call exactly one of its methods. */
    public interface Prepared {
        /** Switches to the new configuration. Cannot fail. */
        void commit();

        /** Closes the new sockets and leaves the active configuration as it is. */
        void abort();
    }

    private static final long DRAIN_SECONDS = 5;

    private final ServerState state = new ServerState();
    private final TcpConnections connections = new TcpConnections(state);
    private final ThreadFactory udpThreadFactory = new DefaultThreadFactory("millrace-dns-udp", true);
    private final int udpThreads;
    private final boolean nativeTransport;

    /** By configured address. */
    private volatile Map<InetSocketAddress, AddressPorts> bindings = Map.of();

    private @Nullable ServerLoop loop;
    private boolean handedOver;

    /**
     * Creates a server without sockets or threads.
     *
     * @param udpThreads for each bind address; without the native transport, one thread serves everything
     * @param nativeTransport whether to use Linux system calls where they are available, instead of Java's NIO
     */
    public DnsServer(int udpThreads, boolean nativeTransport) {
        this.udpThreads = Math.max(1, udpThreads);
        this.nativeTransport = nativeTransport;
    }

    /** Binds the addresses that are new. On failure nothing has changed, and the message says what to do. */
    public Prepared prepare(DnsSettings settings, Zones zones) throws IOException {
        return prepare(settings, zones, DnsPredecessor.NONE);
    }

    /** The same beside a process whose sockets this server takes over. Needs the native transport. */
    public Prepared prepare(DnsSettings settings, Zones zones, DnsPredecessor predecessor) throws IOException {
        ServerState.Active active = new ServerState.Active(settings, zones, limiterFor(settings.rateLimit()));
        Map<InetSocketAddress, AddressPorts> next = new LinkedHashMap<>();
        List<AddressPorts> added = new ArrayList<>();
        for (InetSocketAddress address : settings.binds().stream().distinct().toList()) {
            try {
                boolean virtual = settings.virtualAddresses().contains(address.getAddress());
                AddressPorts kept = bindings.get(address);
                next.put(address, kept == null ? bind(address, virtual, added, predecessor) : kept);
            } catch (IOException | ChannelException | UnsupportedOperationException e) {
                discard(added);
                throw BindProbe.explain(address, e);
            }
        }
        return new Prepared() {
            @Override
            public void commit() {
                state.activate(active);
                predecessor.onceServing(() -> added.forEach(AddressPorts::start));
                List<AddressPorts> removed = new ArrayList<>(bindings.values());
                removed.removeAll(next.values());
                bindings = next;
                discard(removed);
            }

            @Override
            public void abort() {
                discard(added);
            }
        };
    }

    /** Answers from other zones from now on, with the same settings. Call it as you would {@link #prepare}. */
    public void replaceZones(Zones zones) {
        ServerState.Active active = state.active();
        state.activate(new ServerState.Active(active.settings(), zones, active.limiter()));
    }

    /** An unchanged limit keeps its buckets. */
    private @Nullable RateLimiter limiterFor(@Nullable ResponseRateLimit limit) {
        RateLimiter current = state.active().limiter();
        if (current != null && current.settings().equals(limit)) {
            return current;
        }
        return limit == null ? null : new RateLimiter(limit, new SecureRandom().nextLong(), System.nanoTime());
    }

    /** The binding joins {@code added} before its first socket is opened, so that a failure closes all of them. */
    private AddressPorts bind(
            InetSocketAddress configured, boolean virtual, List<AddressPorts> added, DnsPredecessor predecessor)
            throws IOException {
        DnsSockets inherited = predecessor.take(configured);
        InetSocketAddress address =
                inherited == null ? probe(configured, virtual, added, predecessor) : inherited.bound();
        if (loop == null) {
            loop = new ServerLoop(nativeTransport);
        }
        int batchedThreads = nativeTransport && BatchedUdpSocket.AVAILABLE ? udpThreads : 0;
        AddressPorts binding = new AddressPorts(
                address, virtual, new AddressPorts.Serving(loop, connections, batchedThreads, udpThreadFactory));
        added.add(binding);
        if (inherited != null) {
            binding.adopt(inherited);
        }
        binding.bind(predecessor);
        return binding;
    }

    /** Returns the address to bind. */
    private InetSocketAddress probe(
            InetSocketAddress configured, boolean virtual, List<AddressPorts> added, DnsPredecessor predecessor)
            throws IOException {
        boolean absent = virtual
                && configured.getPort() != 0
                && NetworkInterface.getByInetAddress(configured.getAddress()) == null;
        if (!absent && predecessor.overlaps(configured)) {
            // The bind may come too late to refuse an address that the machine does not have.
            BindProbe.requireFree(new InetSocketAddress(configured.getAddress(), 0));
            return configured;
        }
        boolean sharesOwnPort = Stream.concat(bindings.values().stream(), added.stream())
                .anyMatch(binding -> binding.overlaps(configured));
        return sharesOwnPort || absent ? configured : BindProbe.requireFree(configured);
    }

    /** The sockets for a successor, by configured address. This server keeps them and serves on. Needs epoll. */
    public Map<InetSocketAddress, DnsSockets> share() {
        Map<InetSocketAddress, DnsSockets> shared = new LinkedHashMap<>();
        bindings.forEach((configured, binding) -> {
            DnsSockets sockets = binding.share();
            if (sockets != null) {
                shared.put(configured, sockets);
            }
        });
        return shared;
    }

    /** Leaves new queries and connections to the successor. {@link #close} then lets open connections finish first. */
    public void handOver() {
        handedOver = true;
        bindings.values().forEach(AddressPorts::stop);
    }

    /** Closes sockets that are not in use. A server without any has no threads either. */
    private void discard(List<AddressPorts> unused) {
        unused.forEach(AddressPorts::stop);
        unused.forEach(AddressPorts::close);
        if (bindings.isEmpty() && loop != null) {
            if (handedOver) {
                connections.closeWhenQuiet(loop.eventLoop()).awaitUninterruptibly(DRAIN_SECONDS, TimeUnit.SECONDS);
            }
            loop.runAndAwaitClosed(connections::closeAll);
            loop.shutDown();
            loop = null;
        }
    }

    /** The bound addresses, in the order of the active settings. */
    public List<InetSocketAddress> addresses() {
        return bindings.values().stream().map(AddressPorts::address).toList();
    }

    public long count(DnsCounter counter) {
        return state.counter(counter).sum();
    }

    public int openTcpConnections() {
        return connections.count();
    }

    /** Closes all sockets and connections, and waits for the threads to end. */
    @Override
    public void close() {
        List<AddressPorts> all = List.copyOf(bindings.values());
        bindings = Map.of();
        discard(all);
    }
}
