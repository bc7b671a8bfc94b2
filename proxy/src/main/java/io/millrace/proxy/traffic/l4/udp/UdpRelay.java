package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.bandwidth.BandwidthGroup;
import io.millrace.proxy.net.bandwidth.BandwidthGroup.Direction;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.LogBudget;
import io.millrace.proxy.net.loop.MemoryHolder;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.UdpPort;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.traffic.tap.ClientCounter;
import io.millrace.proxy.traffic.tap.TapPoint;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The datagrams of one listener on one worker, in both directions.
 *
 * <p>A datagram of a client goes to the endpoint of its flow, or of a new flow; an answer goes back to the client, from the address that
 * the client spoke to. Only the wait for first health checks holds datagrams back: otherwise what cannot be sent at once is dropped, and counted.
 *
 * <p>Threading: its worker. Limits: those of the settings on flows, and the seats of the process.
 */
public final class UdpRelay implements FlowEvents<UdpFlow>, MemoryHolder {

    /*
     *   client ──> UdpPort ──onDatagram──> flow in the table? ──no──> room? seat? endpoint? ──> link opened, added
     *                                          │yes; endpoint no longer usable: ended, and as with none
     *                                          └──> link.send
     *   client <── UdpPort.send <──onAnswer── link <── endpoint
     */
    private static final Logger LOG = LoggerFactory.getLogger(UdpRelay.class);
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** About a millisecond's work, for which others wait. */
    private static final int MOST_EXPIRED_AT_ONCE = 200;
    /** The heap of a flow with its key, addresses and table entries, without its socket. */
    private static final int FLOW_BYTES = 512;

    private static final int MAX_ENDPOINTS_TRIED = 8;

    private final String name;
    private final Worker worker;
    private final TapPoint taps;
    private final Supplier<UdpSettings> settings;
    private final Supplier<BandwidthGroup> bandwidthGroup;
    private final FlowSeats seats;
    private final UdpCounters counters;
    private final FlowTable<UdpFlow> table;

    /** With {@code requests}: the flow of each client's last pick. Holds only flows that are in the table. */
    private final Map<FlowKey, UdpFlow> lastPicked = new HashMap<>();

    /** In an upgrade; see {@link PortFlows}. */
    private final Set<UdpPort> paused = new HashSet<>();

    private final FlowsByPort byPort = new FlowsByPort();
    private final long seed;
    private final LogBudget openingLog = new LogBudget();
    private final LogBudget faultLog = new LogBudget();
    private final Looking looking = new Looking();
    private final HeldDatagrams held;
    private FlowLimits limits;
    private boolean lookSet;
    private boolean stopping;

    /**
     * Threading: the worker.
     *
     * @param name of the listener
     * @param settings to be used now
     * @param bandwidthGroup the listener's group as of now; null for none
     */
    public UdpRelay(
            String name,
            Worker worker,
            Supplier<UdpSettings> settings,
            Supplier<BandwidthGroup> bandwidthGroup,
            FlowCounts counts,
            FlowSeats seats,
            UdpCounters counters) {
        this.name = name;
        this.worker = worker;
        this.taps = TapPoint.of(worker);
        this.settings = settings;
        this.bandwidthGroup = bandwidthGroup;
        this.seats = seats;
        this.counters = counters;
        this.seed = worker.random().nextLong();
        this.limits = settings.get().limits();
        this.table = new FlowTable<>(limits, counts, this);
        this.held = new HeldDatagrams(
                worker,
                settings,
                counters,
                (port, from, to, payload) -> forward(port, from, to, payload, settings.get()));
    }

    /** A datagram of a client. Ownership: the payload is lent for the call. */
    public void onDatagram(UdpPort port, InetSocketAddress from, InetSocketAddress to, ByteBuf payload) {
        counters.clientDatagrams().increment();
        counters.clientBytes().add(payload.readableBytes());
        ClientCounter counter = taps.counter();
        if (counter != null) {
            counter.datagramReceived(from.getAddress(), payload.readableBytes());
        }
        UdpSettings current = settings.get();
        if (current.route() == null) {
            held.releaseIfRouted(current.pool());
        }
        BandwidthGroup group = bandwidthGroup.get();
        // Clients that the access list denies must not use up the rate.
        if (group != null && current.admits(from) && !group.admitDatagram(Direction.IN, payload.readableBytes())) {
            counters.drop(Drop.BANDWIDTH);
            return;
        }
        forward(port, from, to, payload, current);
    }

    private void forward(
            UdpPort port, InetSocketAddress from, InetSocketAddress to, ByteBuf payload, UdpSettings ofListener) {
        FlowKey key = new FlowKey(from, to, seed);
        UdpRoute route = ofListener.route();
        UdpSettings current = route == null ? ofListener : route.choose(key, table.findOrNull(key));
        if (current == null) {
            counters.refuseFlow(ofListener.admits(from) ? Drop.NO_ENDPOINT : Drop.DENIED, false);
            return;
        }
        UdpFlow flow = current.rebalances()
                ? rebalancedOrNull(key, port, from, to, payload, current)
                : pinnedOrNull(key, port, from, to, payload, current);
        if (flow != null) {
            table.clientSpoke(flow, worker.coarseNanos());
            flow.tell();
            if (!flow.sendToEndpoint(payload)) {
                counters.drop(Drop.ENDPOINT_SEND);
            }
        } else if (taps.counter() != null) {
            taps.counter().datagramRefused(from.getAddress());
        }
    }

    private UdpFlow usableOrNull(UdpFlow flowOrNull, UdpSettings current) {
        if (flowOrNull == null || flowOrNull.usable(current.pool())) {
            return flowOrNull;
        }
        table.end(flowOrNull, FlowEnd.ENDPOINT_LOST);
        return null;
    }

    /** With {@code requests}, a client keeps one flow for each endpoint, so sockets are reused and late responses arrive. */
    private UdpFlow rebalancedOrNull(
            FlowKey key,
            UdpPort port,
            InetSocketAddress from,
            InetSocketAddress to,
            ByteBuf payload,
            UdpSettings current) {
        UdpFlow last = usableOrNull(lastPicked.get(key), current);
        if (last != null && last.hasTurn()) {
            return last;
        }
        Pool pool = current.pool();
        long nowNanos = worker.nowNanos();
        Endpoint endpoint = current.admits(from) ? pool.pickOrNull(worker, null, hash(pool, key), nowNanos) : null;
        if (endpoint == null) {
            // Holds or drops the datagram as for any new flow.
            return pinnedOrNull(key, port, from, to, payload, current);
        }
        FlowKey endpointKey = new FlowKey(key, endpoint);
        UdpFlow flow = usableOrNull(table.findOrNull(endpointKey), current);
        if (flow == null) {
            flow = new UdpFlow(endpointKey, this, worker, port, from, to, endpoint, null, current);
            Drop reason = tryAdd(flow, current.limits(), nowNanos);
            // An uneven spread is better than a lost datagram.
            flow = reason == null ? flow : lastPicked.get(key);
            if (flow == null) {
                counters.refuseFlow(reason, worker.memory().exhausted());
                return null;
            }
        }
        flow.beginTurn(current.requests(), nowNanos);
        lastPicked.put(key, flow);
        return flow;
    }

    /** Connects a flow and puts it into the table, or says why not. */
    private Drop tryAdd(UdpFlow flow, FlowLimits current, long nowNanos) {
        Drop reason = tryMakeRoom(flow.key(), current);
        if (reason != null) {
            return reason;
        }
        if (!tryConnect(flow, nowNanos)) {
            seats.giveBack();
            return Drop.NO_ENDPOINT;
        }
        table.add(flow, worker.coarseNanos());
        lookLater();
        return null;
    }

    /** The client's one flow, which is opened if need be. */
    private UdpFlow pinnedOrNull(
            FlowKey key,
            UdpPort port,
            InetSocketAddress from,
            InetSocketAddress to,
            ByteBuf payload,
            UdpSettings current) {
        UdpFlow known = usableOrNull(table.findOrNull(key), current);
        if (known != null) {
            return known;
        }
        Drop reason = current.admits(from) ? tryMakeRoom(key, current.limits()) : Drop.DENIED;
        if (reason == Drop.DENIED && current.clients().bans(from.getAddress())) {
            counters.bans().add(reason.causeOrNull());
        }
        if (reason != null) {
            counters.refuseFlow(reason, worker.memory().exhausted());
            return null;
        }
        UdpFlow flow = connectOrNull(key, port, from, to, payload, current, null);
        if (flow == null) {
            seats.giveBack();
            return null;
        }
        table.add(flow, worker.coarseNanos());
        lookLater();
        return flow;
    }

    /** Takes a seat and makes room in the table, or says why not. */
    private Drop tryMakeRoom(FlowKey key, FlowLimits current) {
        if (limits != current) {
            limits = current;
            table.limits(current);
        }
        if (stopping) {
            return Drop.STOPPING;
        }
        if (worker.memory().exhausted()) {
            worker.memory().countShed(ShedKind.FLOW);
            return Drop.NODE_FULL;
        }
        FlowRoom room = table.room(key);
        if (!room.enough()) {
            return room == FlowRoom.NONE_FOR_SOURCE ? Drop.SOURCE_FULL : Drop.LISTENER_FULL;
        }
        if (room == FlowRoom.BY_EVICTION) {
            table.evict();
        }
        boolean seated = seats.tryTake() || table.evict() && seats.tryTake();
        return seated ? null : Drop.NODE_FULL;
    }

    /** Null when the datagram was held or dropped. {@code tried} are the endpoints without a route, or null. */
    private UdpFlow connectOrNull(
            FlowKey key,
            UdpPort port,
            InetSocketAddress from,
            InetSocketAddress to,
            ByteBuf payload,
            UdpSettings current,
            List<Endpoint> tried) {
        Pool pool = current.pool();
        Object routing = pool.routing();
        boolean awaitsChecks = pool.awaitsChecks();
        long nowNanos = worker.nowNanos();
        long hash = hash(pool, key);
        FlowSession session = FlowSession.beginOrNull(pool, worker, key, nowNanos);
        Endpoint endpoint = session == null
                ? pool.pickOrNull(worker, tried, hash, nowNanos)
                : session.pickOrNull(tried, hash, nowNanos);
        boolean fenced = endpoint != null && pool.live().fence().blocks(endpoint);
        if (endpoint == null || fenced) {
            if (session != null) {
                session.end();
            }
            if (!(awaitsChecks || fenced) || !held.tryHold(pool, fenced ? null : routing, port, from, to, payload)) {
                pool.counters().unavailable().increment();
                pool.counters().outcomes().add(Drop.NO_ENDPOINT.causeOrNull());
                counters.drop(Drop.NO_ENDPOINT);
            }
            return null;
        }
        UdpFlow flow = new UdpFlow(key, this, worker, port, from, to, endpoint, session, current);
        if (!tryConnect(flow, nowNanos)) {
            List<Endpoint> failed = tried == null ? new ArrayList<>() : tried;
            failed.add(endpoint);
            if (failed.size() < MAX_ENDPOINTS_TRIED && endpoint.passOver().failedLately(nowNanos)) {
                return connectOrNull(key, port, from, to, payload, current, failed);
            }
            pool.counters().outcomes().add(Drop.NO_ENDPOINT.causeOrNull());
            counters.drop(Drop.NO_ENDPOINT);
            return null;
        }
        if (session != null && current.endsByIdleTimeOnly() && !session.tryTellTentatively(endpoint, nowNanos)) {
            counters.untold().increment();
        }
        if (session != null && session.moving() && !current.expectsResponses()) {
            session.acceptUnlessRefused(endpoint);
        }
        return flow;
    }

    private static long hash(Pool pool, FlowKey key) {
        return pool.keyRuleOrNull() == null ? 0 : key.source().hash();
    }

    private boolean tryConnect(UdpFlow flow, long nowNanos) {
        flow.begin(nowNanos);
        try {
            flow.link();
            return true;
        } catch (IOException e) {
            String phrase = Sockets.unreachablePhraseOrNull(e);
            if (!flow.endpoint().passOver().failedLately(nowNanos) && openingLog.tryTake(worker.coarseNanos())) {
                LOG.warn("listener {}: no socket to endpoint {}: {}", name, flow.endpoint(), e.toString());
            }
            if (phrase != null) {
                flow.noteUnreachable(phrase, nowNanos);
            }
            flow.release();
            return false;
        }
    }

    /** A datagram of an endpoint. */
    void onAnswer(UdpFlow flow, ByteBuf payload) {
        counters.endpointDatagrams().increment();
        counters.endpointBytes().add(payload.readableBytes());
        ClientCounter counter = taps.counter();
        if (counter != null) {
            counter.datagramSent(flow.client().getAddress(), payload.readableBytes());
        }
        flow.noteAnswer(worker.coarseNanos());
        table.endpointSpoke(flow, worker.coarseNanos());
        BandwidthGroup group = bandwidthGroup.get();
        if (group != null && !group.admitDatagram(Direction.OUT, payload.readableBytes())) {
            counters.drop(Drop.BANDWIDTH);
        } else if (!flow.sendToClient(payload)) {
            counters.drop(Drop.CLIENT_SEND);
        }
        if (flow.answeredInFull(settings.get().responses())) {
            table.end(flow, FlowEnd.ANSWERED);
        }
    }

    /** The endpoint is not there: the flow finds another with its next datagram. */
    void onUnreachable(UdpFlow flow, String phrase) {
        flow.noteUnreachable(phrase, worker.nowNanos());
        table.end(flow, FlowEnd.ENDPOINT_LOST);
    }

    /** The program's own fault has closed the socket of the flow: its client begins another with its next datagram. */
    void onFailed(UdpFlow flow, Throwable fault) {
        if (faultLog.tryTake(worker.coarseNanos())) {
            LOG.error("listener {}: flow ended after an internal error", name, fault);
        }
        table.end(flow, FlowEnd.FAILED);
    }

    @Override
    public void onFlowOpened(UdpFlow flow) {
        byPort.add(flow);
        counters.opened().increment();
        worker.memory().noteGrowth(flowBytes());
    }

    @Override
    public void onFlowEnded(UdpFlow flow, FlowEnd reason) {
        byPort.remove(flow);
        lastPicked.remove(flow.key().withoutEndpoint(), flow);
        if (reason == FlowEnd.IDLE) {
            flow.onIdle();
        }
        flow.release();
        if (!isPaused(flow.port())) {
            flow.log(reason);
            Cause cause = flow.count(reason, counters.outcomes());
            if (taps.counter() != null) {
                taps.counter().connectionEnded(flow.client().getAddress(), cause);
            }
            counters.ended().get(reason).increment();
        }
        seats.giveBack();
    }

    private int flowBytes() {
        return FLOW_BYTES + Sockets.udpLinkBytes(worker);
    }

    /** Flows that are not confirmed may have forged senders, so they go first. */
    @Override
    public void measure(Footprint footprint) {
        footprint.addItems(HolderState.WAITING, table.size() - table.confirmedSize(), flowBytes());
        footprint.addItems(HolderState.ACTIVE, table.confirmedSize(), flowBytes());
    }

    @Override
    public void shed(HolderState state, long bytes) {
        for (long freed = 0; freed < bytes; freed += flowBytes()) {
            if (!(state == HolderState.ACTIVE ? table.evictConfirmed() : table.evict())) {
                return;
            }
            worker.memory().countShed(ShedKind.FLOW);
        }
    }

    /** Flows go on, and no other begins. */
    public void stopping() {
        stopping = true;
    }

    /** The flows of a port that is closed end. */
    public void end(UdpPort port) {
        held.drop(port);
        flowsOf(port).forEach(flow -> table.end(flow, FlowEnd.STOPPED));
    }

    /** Ends the selected flows and counts them. Flows that are moving to a successor are left out. */
    int end(FlowEnd reason, Predicate<UdpFlow> selected) {
        int before = table.size();
        table.endAll(reason, flow -> selected.test(flow) && !isPaused(flow.port()));
        return before - table.size();
    }

    String name() {
        return name;
    }

    List<Pool> pools() {
        return settings.get().pools();
    }

    void visitOpen(ClientCounter.Visitor visitor) {
        table.inOrder(flow -> true)
                .forEach(flow -> visitor.connection(flow.client().getAddress()));
    }

    List<UdpFlow> flowsOf(UdpPort port) {
        return byPort.of(port, table);
    }

    List<UdpFlow> flows(Predicate<UdpFlow> selected) {
        return table.inOrder(selected);
    }

    void pause(UdpPort port, boolean wanted) {
        if (wanted) {
            paused.add(port);
        } else {
            paused.remove(port);
        }
    }

    boolean isPaused(UdpPort port) {
        return !paused.isEmpty() && paused.contains(port);
    }

    /** Takes over a predecessor's flow. Limits that have become lower end none, as in a reload. */
    void adopt(UdpPort port, MovedFlow moved, Endpoint endpoint, int descriptor) {
        FlowKey clientKey = new FlowKey(moved.client(), moved.local(), seed);
        FlowKey key = moved.perEndpoint() ? new FlowKey(clientKey, endpoint) : clientKey;
        // The kernel may have sent a client to another worker when an address got its own sockets.
        UdpFlow twin = table.findOrNull(key);
        UdpSettings ofListener = settings.get();
        UdpSettings current =
                ofListener.route() == null ? ofListener : ofListener.route().of(endpoint);
        if (current == null
                || (twin != null && twin.heardNanos() - moved.progress().heardNanos() > 0)) {
            TransferMessage.close(descriptor);
            return;
        } else if (twin != null) {
            table.end(twin, FlowEnd.IDLE);
        }
        UdpFlow flow = new UdpFlow(key, this, worker, port, moved.client(), moved.local(), endpoint, null, current);
        flow.adopt(moved, descriptor);
        seats.take();
        table.restore(flow);
        if (flow.hasTurn()) {
            lastPicked.put(clientKey, flow);
        }
        lookLater();
    }

    private void lookLater() {
        if (!lookSet && table.size() > 0) {
            lookSet = true;
            worker.setDeadline(looking, LOOK_NANOS);
            worker.memory().add(this);
            WorkerFlows.of(worker).relays.add(this);
        }
    }

    private void look() {
        lookSet = false;
        byPort.forget();
        if (!paused.isEmpty() && table.size() > 0) {
            lookLater();
            return;
        }
        if (table.expire(worker.coarseNanos(), settings.get().silenceNanos(), MOST_EXPIRED_AT_ONCE)) {
            lookSet = true;
            worker.loop().schedule(this::look, 0, TimeUnit.NANOSECONDS);
        } else {
            lookLater();
        }
        if (table.size() == 0) {
            worker.memory().remove(this);
            WorkerFlows.of(worker).relays.remove(this);
        }
    }

    /** Ends what is idle, twice a second as long as there are flows; what is too much for one turn of the loop, in the next ones. */
    private final class Looking extends Deadline {
        @Override
        protected void onDeadline() {
            look();
        }
    }
}
