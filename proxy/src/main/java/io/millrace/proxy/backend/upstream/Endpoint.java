package io.millrace.proxy.backend.upstream;

import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.outlier.News;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.probe.Fallback;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.healthcheck.slow.EndpointSampler;
import io.millrace.proxy.backend.overload.LearnedLimit;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.net.egress.EndpointLinks;
import io.millrace.proxy.net.egress.LinkLease;
import io.millrace.proxy.net.egress.LinkedUdpSocket;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.FallbackUdpLink;
import io.millrace.proxy.net.socket.SocketBinding;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.net.socket.UdpLink;
import io.millrace.proxy.net.socket.UdpLinkHandler;
import io.millrace.proxy.stats.tally.Tally;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One backend server of a pool: who it is, and beside it what is known of it at run time.
 *
 * <p>A reload keeps the object, with its counters and idle connections, as long as pool, zone and address stay, also if the pool is renamed. Its weight
 * belongs to the tier that holds it, not here.
 *
 * <p>Threading: any thread; what takes a worker for that one only.
 */
public final class Endpoint {

    private static final Logger LOG = LoggerFactory.getLogger(Endpoint.class);

    /**
     * What makes two endpoints of two configurations the same one.
     *
     * <p>Why the way is part of it: a connection that was made in another way, as in clear text before TLS was switched on, must
     * not be used again.
     */
    public record Identity(String pool, String zone, InetSocketAddress address, Way way) {
        /** The address as in a Host field. */
        public String hostAndPort() {
            return EndpointAddress.text(address);
        }

        /** Its name in {@code ctl}. */
        public String poolAndAddress() {
            return pool + "/" + hostAndPort();
        }

        /** What tells it from the others of its pool. */
        public String nameInPool() {
            return zone + "/" + hostAndPort();
        }

        /** Without the way, which is costly to hash and the same for most endpoints of a pool. */
        @Override
        public int hashCode() {
            return 31 * (31 * pool.hashCode() + zone.hashCode()) + address.hashCode();
        }

        @Override
        public String toString() {
            return pool + "/" + nameInPool();
        }
    }

    /**
     * How an endpoint is spoken to.
     *
     * @param hostName that its certificate must be for; null for its address, for the name that the pool says, and without TLS
     */
    public record Way(UpstreamConfig upstream, String hostName) {
        public Way {
            PoolTlsConfig tls = upstream.tls();
            hostName = tls == null || tls.serverName() != null ? null : hostName;
        }
    }

    /**
     * Connections that the kernel forwards. They stay out of {@link #traffic}, which drives ejection and balancing.
     *
     * @param failing whether a handshake has failed, and none has succeeded since
     */
    public record Forwarded(LongAdder open, LongAdder failed, AtomicBoolean failing) {}

    private volatile Identity identity;
    private final String nameInPool;
    private final byte[] addressText;
    private final byte[] hostText;
    private volatile FallbackRoute fallback;
    private final PassOver passOver = new PassOver();
    private final Outage outage = new Outage();
    private final Traffic traffic;
    private final LearnedLimit learnedLimit = new LearnedLimit();
    private volatile EndpointSampler sampler;
    private final Tally tally = new Tally();
    private volatile boolean retired;
    private volatile List<WeakReference<Endpoint>> predecessors = List.of();
    private volatile EndpointLinks links;
    private final AtomicInteger connectionGeneration = new AtomicInteger();
    private final AtomicInteger withoutClient = new AtomicInteger();
    private final int[] timesGone;
    private final IdleUpstreams[] idle;
    private final BusyUpstreams[] busy;
    private final SharedUpstreams[] shared;
    private final SharedUpstreams[] forLongHeads;
    private final ReservedUpstreams[] reserved;
    private volatile SharedCounters sharedCounters;
    private final LongAdder connections = new LongAdder();
    private final LongAdder connects = new LongAdder();
    private final LongAdder connectFailures = new LongAdder();
    private final LongAdder exchanges = new LongAdder();
    private final Forwarded forwarded = new Forwarded(new LongAdder(), new LongAdder(), new AtomicBoolean());

    public Endpoint(Identity identity, int workers) {
        this.identity = identity;
        this.nameInPool = identity.nameInPool();
        this.addressText = identity.hostAndPort().getBytes(StandardCharsets.US_ASCII);
        this.hostText =
                UnixAddress.isUnix(address()) ? UnixAddress.HOST.getBytes(StandardCharsets.US_ASCII) : addressText;
        this.traffic = new Traffic(workers);
        this.timesGone = new int[workers];
        this.idle = new IdleUpstreams[workers];
        this.busy = new BusyUpstreams[workers];
        this.shared = new SharedUpstreams[workers];
        this.forLongHeads = new SharedUpstreams[workers];
        this.reserved = new ReservedUpstreams[workers];
        AtomicInteger borrowedIdle = new AtomicInteger();
        for (int worker = 0; worker < workers; worker++) {
            idle[worker] = new IdleUpstreams(borrowedIdle);
            busy[worker] = new BusyUpstreams();
        }
    }

    public Identity identity() {
        return identity;
    }

    /** Its pool has this name from now on. Returns its identity then. */
    public Identity moveTo(String pool) {
        if (!pool.equals(identity.pool())) {
            identity = new Identity(pool, identity.zone(), identity.address(), identity.way());
        }
        return identity;
    }

    /** Takes the place of earlier endpoints with its address, whose requests count in {@link #inFlight}. */
    public void succeed(List<Endpoint> earlier) {
        predecessors = earlier.isEmpty()
                ? List.of()
                : earlier.stream().map(WeakReference::new).toList();
    }

    /** Whether a connect has failed and none has succeeded since, relayed or forwarded by the kernel. */
    public boolean connectsFail() {
        return !passOver.inUse() || forwarded.failing().get();
    }

    /** {@link Identity#nameInPool}, computed once: each change of a pool needs that of every endpoint. */
    public String nameInPool() {
        return nameInPool;
    }

    /** Whether it is spoken to over TLS. */
    public boolean secure() {
        return identity.way().upstream().tls() != null;
    }

    /** Whether connections to it come from their client's address. */
    public boolean transparent() {
        return identity.way().upstream().transparent();
    }

    /** The source of a connection or flow for {@code client}; null for the node's own address. */
    SocketBinding bindingOrNull(InetSocketAddress client) {
        return transparent()
                ? SocketBinding.transparentOrNull(client.getAddress(), address().getAddress())
                : null;
    }

    /** Whether it is spoken to in HTTP/2, or may choose it. */
    public boolean maySpeakHttp2() {
        UpstreamProtocol protocol = identity.way().upstream().protocol();
        return protocol == UpstreamProtocol.H2 || protocol == UpstreamProtocol.AUTO && secure();
    }

    public InetSocketAddress address() {
        return identity.address();
    }

    /** Whether it gets each client on the port that the client has connected to. */
    public boolean lacksPort() {
        return EndpointAddress.lacksPort(address());
    }

    /** Null if connections follow the default routes. */
    public EndpointLinks linksOrNull() {
        return links;
    }

    public void links(EndpointLinks next) {
        links = next;
    }

    /** Whether a connection to it still takes the route that new traffic should take. Threading: the socket's worker. */
    public boolean onCurrentLink(TcpSocket socket) {
        LinkLease lease = LinkLease.of(socket);
        return lease == null ? links == null : lease.reusable();
    }

    /** Null if it is reached only at its own address. */
    FallbackRoute fallbackOrNull() {
        return fallback;
    }

    /** Sets the address that new connections may fall back to; null for none. */
    public void fallback(Fallback next) {
        FallbackRoute before = fallback;
        if (before == null || !before.fallback().equals(next)) {
            fallback = next == null ? null : new FallbackRoute(this, next);
            if (before != null) {
                before.leave();
            }
        }
    }

    /** Opens a UDP link to the endpoint, as {@link Sockets#connectUdp} does. */
    public UdpLink connectUdp(Worker worker, InetSocketAddress client, int listenerPort, UdpLinkHandler handler)
            throws IOException {
        InetSocketAddress peer = EndpointAddress.at(address(), listenerPort);
        EndpointLinks via = links;
        if (via != null) {
            return LinkedUdpSocket.connect(worker, via, peer, handler);
        }
        FallbackRoute route = fallback;
        return route == null
                ? Sockets.connectUdp(worker, peer, bindingOrNull(client), handler)
                : FallbackUdpLink.connect(worker, route.udpPeer().at(peer.getPort()), handler);
    }

    /** Takes over a predecessor's UDP socket to the endpoint, as {@link Sockets#adoptUdpLink} does. */
    public UdpLink adoptUdp(
            Worker worker, int descriptor, String egressName, int listenerPort, UdpLinkHandler handler) {
        InetSocketAddress peer = EndpointAddress.at(address(), listenerPort);
        EndpointLinks via = links;
        if (via != null && !egressName.isEmpty()) {
            return LinkedUdpSocket.adopt(worker, via, peer, egressName, descriptor, handler);
        }
        FallbackRoute route = fallback;
        return route == null
                ? Sockets.adoptUdpLink(worker, descriptor, handler)
                : FallbackUdpLink.adopt(worker, route.udpPeer().at(peer.getPort()), descriptor, handler);
    }

    /** The Host header for a request that has none. */
    public byte[] hostText() {
        return hostText;
    }

    /** Its name in logs. */
    public byte[] addressText() {
        return addressText;
    }

    /** The configuration no longer has this endpoint: its connections are not kept after their exchange. */
    public void retire() {
        retired = true;
    }

    public boolean retired() {
        return retired;
    }

    /** Whether the endpoint is left out for a moment because connecting to it failed. */
    public PassOver passOver() {
        return passOver;
    }

    /** Whether it is DOWN, and since when it has been away. */
    public Outage outage() {
        return outage;
    }

    /** What live traffic saw of it. */
    public Traffic traffic() {
        return traffic;
    }

    public Forwarded forwarded() {
        return forwarded;
    }

    /** Active requests and connections at its server, including forwarded ones. */
    public int inFlight() {
        int sum = ownInFlight();
        for (WeakReference<Endpoint> each : predecessors) {
            Endpoint earlier = each.get();
            sum += earlier == null ? 0 : earlier.ownInFlight();
        }
        return sum;
    }

    /** As {@link #inFlight}, without those of its predecessors. */
    public int ownInFlight() {
        return traffic.inFlight() + forwarded.open().intValue();
    }

    /** Requests and connections that succeeded, including forwarded ones. */
    public long ok() {
        return traffic.ok() + traffic.forwardedOk().sum();
    }

    /** It learns only in a pool with {@code overload}. */
    public LearnedLimit learnedLimit() {
        return learnedLimit;
    }

    /** Created on first use, which only a pool with {@code overload} makes. */
    public EndpointSampler sampler() {
        if (sampler == null) {
            synchronized (this) {
                sampler = sampler == null ? new EndpointSampler() : sampler;
            }
        }
        return sampler;
    }

    /** What has come of all that it was given. */
    public Tally tally() {
        return tally;
    }

    /** A connection to it came about where that is all there is to see. */
    public void reached() {
        if (passOver.succeeded()) {
            outage.served();
            LOG.debug("endpoint {} answers again", this);
        }
    }

    /** How often {@link #abandon} was called, for those that ask before they send. Threading: {@code worker}. */
    public int timesGone(Worker worker) {
        return timesGone[worker.index()];
    }

    /** It answered what was sent at {@code sentNanos}. */
    public void answered(long sentNanos) {
        if (passOver.answered(sentNanos)) {
            outage.served();
            LOG.debug("endpoint {} answers again", this);
        }
    }

    /** It cannot be reached: it is left out for a moment. */
    public void unreachable(String phrase, long nowNanos) {
        if (passOver.failed(nowNanos)) {
            traffic.raise(News.PASSED_OVER);
            LOG.debug("endpoint {} is passed over for a moment: connection {}", this, phrase);
        }
    }

    /** A connection that was last known to work in an earlier generation gets no new request. */
    public int connectionGeneration() {
        return connectionGeneration.get();
    }

    /** A connection of this generation is dead. A firewall that has forgotten one has usually forgotten all. */
    public void distrustConnections(int generation) {
        if (connectionGeneration.compareAndSet(generation, generation + 1)) {
            LOG.debug("endpoint {}: a connection is dead, so new requests use new connections", this);
        }
    }

    /** The requests in flight whose clients have left. */
    public AtomicInteger withoutClient() {
        return withoutClient;
    }

    /** Closes those of an earlier {@link #connectionGeneration} first. */
    public IdleUpstreams idle(Worker worker) {
        idle[worker.index()].enter(connectionGeneration());
        return idle[worker.index()];
    }

    public BusyUpstreams busy(Worker worker) {
        return busy[worker.index()];
    }

    /** Created on first use, since most endpoints have none. */
    public ReservedUpstreams reserved(Worker worker) {
        if (reserved[worker.index()] == null) {
            reserved[worker.index()] = new ReservedUpstreams();
        }
        return reserved[worker.index()];
    }

    /** Made when it is asked for, since most endpoints have none. */
    public SharedUpstreams shared(Worker worker) {
        SharedUpstreams known = shared[worker.index()];
        if (known == null) {
            known = new SharedUpstreams(worker, this, false);
            shared[worker.index()] = known;
        }
        return known;
    }

    /**
     * Connections for exchanges that might cost others theirs, one at a time on each. Made when it is asked for.
     *
     * <p>Why apart from {@link #shared}: so neither kind can take all connections from the other.
     */
    public SharedUpstreams forLongHeads(Worker worker) {
        SharedUpstreams known = forLongHeads[worker.index()];
        if (known == null) {
            known = new SharedUpstreams(worker, this, true);
            forLongHeads[worker.index()] = known;
        }
        return known;
    }

    /**
     * Nobody answers there any more: idle connections are closed, and what waits for an answer goes elsewhere if it may.
     *
     * <p>Threading: {@code worker}, whose connections these are.
     */
    public void abandon(Worker worker) {
        timesGone[worker.index()]++;
        idle(worker).closeAll();
        reserved(worker).closeAll();
        busy(worker).tellEndpointDown();
        if (shared[worker.index()] != null) {
            shared[worker.index()].onEndpointDown();
        }
        if (forLongHeads[worker.index()] != null) {
            forLongHeads[worker.index()].onEndpointDown();
        }
    }

    /**
     * Closes connections that carry nothing, and each of the others when it carries nothing any more.
     *
     * <p>Threading: {@code worker}, whose connections these are.
     */
    public void closeIdle(Worker worker) {
        idle(worker).closeAll();
        reserved(worker).closeAll();
        if (shared[worker.index()] != null) {
            shared[worker.index()].retire();
        }
        if (forLongHeads[worker.index()] != null) {
            forLongHeads[worker.index()].retire();
        }
    }

    /** What happens on its connections of HTTP/2. Created on first use. */
    public SharedCounters sharedCounters() {
        if (sharedCounters == null) {
            synchronized (this) {
                sharedCounters = sharedCounters == null ? new SharedCounters() : sharedCounters;
            }
        }
        return sharedCounters;
    }

    /** Connections to it that are open now, but for those of probes. */
    public LongAdder connections() {
        return connections;
    }

    /** Those of {@link #connections} that wait for the next exchange, and speak HTTP/1.1. */
    public int idleConnections() {
        return Arrays.stream(idle).mapToInt(IdleUpstreams::size).sum();
    }

    public LongAdder connects() {
        return connects;
    }

    public LongAdder connectFailures() {
        return connectFailures;
    }

    /** Exchanges and relayed TCP connections that were given to it. */
    public LongAdder exchanges() {
        return exchanges;
    }

    @Override
    public String toString() {
        return identity.toString();
    }
}
