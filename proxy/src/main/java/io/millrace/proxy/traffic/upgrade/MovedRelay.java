package io.millrace.proxy.traffic.upgrade;

import io.millrace.healthcheck.outlier.Passage;
import io.millrace.proxy.backend.pool.ClientSession;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.EndpointUser;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.net.egress.EndpointLinks;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpCounts;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.accesslog.Ending;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.accesslog.LoggedRequest;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ClientGate;
import io.millrace.proxy.traffic.client.ClientOutcome;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.SelectableConnection;
import io.millrace.proxy.traffic.l4.ConnectionFailure;
import io.millrace.proxy.traffic.l4.DetachedConnection;
import io.millrace.proxy.traffic.l4.DetachedConnection.Accepted;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayState;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayTarget;
import io.millrace.proxy.traffic.l4.DetachedConnection.Relayed;
import io.millrace.proxy.traffic.l4.DetachedConnection.TunnelRequest;
import io.millrace.proxy.traffic.l4.MovableConnection;
import io.millrace.proxy.traffic.l4.Relay;
import io.millrace.proxy.traffic.l4.RoutedRelay;
import io.millrace.proxy.traffic.listener.BoundAddress;
import io.millrace.proxy.traffic.listener.Listener;
import io.millrace.proxy.traffic.listener.ListenerSettings;
import io.millrace.proxy.traffic.log.TrafficDebug;
import io.millrace.proxy.traffic.tap.Capture;
import io.millrace.proxy.traffic.tap.ClientCounter;
import io.millrace.proxy.traffic.tap.TapPoint;
import java.net.InetAddress;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A TCP relay or a tunnel that another process has opened. It counts, ends and is logged as one of this process, and can move
 * again.
 *
 * <p>Threading: its worker.
 */
@NullMarked
public final class MovedRelay extends DownstreamConnection
        implements EndpointUser, MovableConnection, RoutedRelay, SelectableConnection, ClientCounter.Source {

    /** The heap of a connection with its relay and its description, without its sockets and logged texts. */
    private static final int OBJECT_BYTES = 1536;

    /**
     * What the names of a relay mean in this process. The listener, the endpoint and the tally are stand-ins if the configuration
     * lacks them.
     */
    public record RelayBinding(
            Listener listener, Tally route, @Nullable Pool pool, Endpoint endpoint) {}

    private final BoundAddress address;
    private final RelayBinding binding;
    private final Accepted accepted;
    private final RelayTarget target;
    private final @Nullable TunnelRequest tunnel;
    private final Course course;
    private final TcpSocket down;
    private final TcpSocket up;
    private final Client client;
    private final Relay relay;
    private final Passage passage = new Passage();
    private @Nullable EndpointSlot slot;
    private @Nullable ClientSession session;

    /** Dropped by {@link #begin}, with its buffered bytes. */
    private @Nullable RelayState unbegun;

    /** Ownership: takes the client's {@code adopted} socket and the backend's descriptor. */
    public MovedRelay(Worker worker, BoundAddress address, TcpSocket adopted, RelayBinding binding, Relayed moved) {
        super(address, worker, moved.accepted().ageNanos());
        RelayState state = moved.state();
        this.address = address;
        this.binding = binding;
        this.accepted = moved.accepted();
        this.target = moved.target();
        this.tunnel = moved.tunnel();
        this.unbegun = state;
        this.course = state.course();
        this.down = binding.listener().inBandwidthGroup(worker, adopted);
        this.up = Sockets.adopt(worker, state.backend());
        this.client = Client.of(down).restored(accepted.client());
        this.relay = new Relay(worker, down, up, state.idleNanos(), course, this::relayEnded);
    }

    @Override
    public boolean begin() {
        down.bound(accepted.bufferBytes());
        up.bound(accepted.bufferBytes());
        if (!down.begin(false) || !up.begin(false)) {
            down.reset();
            up.reset();
            return false;
        }
        binding.listener().adopt(address, worker, this, client);
        count();
        relay.resume(Objects.requireNonNull(unbegun));
        unbegun = null;
        followBackend();
        binding.listener().endIfPassthroughRevoked(this);
        recheckAdmission();
        return true;
    }

    private void count() {
        Endpoint endpoint = binding.endpoint();
        course.countIn(binding.route(), endpoint.tally());
        up.countAmong(endpoint.connections());
        passage.resume(endpoint.traffic(), worker.index(), worker.nowNanos());
        if (tunnel != null) {
            binding.listener().httpCounters().exchanges().increment();
        }
        Pool pool = binding.pool();
        if (pool != null && pool.limited()) {
            slot = EndpointSlot.occupy(worker, pool, endpoint);
        }
        if (pool != null && target.session() != null) {
            session = ClientSession.resumeOrNull(worker, pool, target.session());
        }
    }

    /** The link or the endpoint may have gone down before the relay arrived. */
    private void followBackend() {
        EndpointLinks links = binding.endpoint().linksOrNull();
        if (links != null && target.link() != null) {
            links.adopt(worker, up, target.link());
        }
        Pool pool = binding.pool();
        if (pool != null
                && pool.config().connections().closeOnDown()
                && binding.endpoint().outage().down()) {
            relay.reset(By.BACKEND);
        } else if (pool != null && pool.live().fence().excludes(binding.endpoint())) {
            relay.reset(By.DISCONNECT);
        }
    }

    private void leave() {
        passage.end();
        if (slot != null) {
            slot.release();
        }
        if (session != null) {
            session.end();
        }
        if (tunnel != null) {
            binding.listener().httpCounters().ended().increment();
        }
        ended();
    }

    private void relayEnded() {
        course.end(worker.nowNanos());
        worker.reports().ended(course);
        By by = relay.endedByOrNull();
        Cause cause = by == null || tunnel != null
                ? Cause.SERVED
                : ConnectionFailure.of(by, true).cause();
        ClientCounter counter = TapPoint.of(worker).counter();
        if (counter != null) {
            counter.requestEnded(realClient(), course, cause);
            counter.connectionEnded(client.address().getAddress(), Cause.SERVED);
        }
        // A tunnel has had its outcome since its 101.
        if (tunnel == null) {
            ClientOutcome.count(
                    cause, binding.listener().outcomes(), binding.route(), binding.pool(), binding.endpoint());
            tapEnd(cause, by == null ? null : ConnectionFailure.of(by, true).word());
        }
        String failure = by == null || (tunnel != null && by != By.DISCONNECT)
                ? null
                : countFailure(ConnectionFailure.of(by, true));
        if (TrafficDebug.isEnabled()) {
            String kind = tunnel == null ? "connection" : "request";
            TrafficDebug.ended(kind, client, binding.pool(), binding.endpoint(), course, failure);
        }
        ListenerSettings settings = binding.listener().settings();
        if (settings != null && settings.accessLog() != null) {
            log(settings.accessLog(), by == null ? Ending.COMPLETE : Ending.of(by, Ending.Phase.DATA), failure);
        }
        leave();
    }

    @Override
    public void visitOpen(ClientCounter.Visitor visitor) {
        visitor.connection(client.address().getAddress());
        visitor.request(realClient(), course);
    }

    private InetAddress realClient() {
        return Objects.requireNonNullElse(
                tunnel == null ? null : tunnel.realClient(), client.address().getAddress());
    }

    private void tapEnd(Cause cause, @Nullable String failure) {
        TapPoint taps = TapPoint.of(worker);
        if (taps.active()) {
            Capture.Arrival arrival = new Capture.Arrival(
                    owner().name(), AccessRecord.Spoken.TCP, client.address().getAddress(), target.route(), null);
            taps.end(
                    new Capture(arrival, null, course.arrivedNanos(), true),
                    new Capture.State(
                            course, target.pool(), binding.endpoint(), null, null, new Capture.Result(cause, failure)));
        }
    }

    private String countFailure(ConnectionFailure failure) {
        Objects.requireNonNull(binding.listener().connectionFailures().get(failure))
                .increment();
        if (binding.pool() != null) {
            binding.pool().counters().failures().add(failure.word());
        }
        return failure.word();
    }

    private void log(AccessLog log, String ending, @Nullable String failure) {
        AccessRecord record = new AccessRecord();
        record.begin(client, tunnel == null ? AccessRecord.Spoken.TCP : AccessRecord.Spoken.HTTP_1_1, course);
        if (tunnel != null) {
            record.route(target.route());
            LoggedRequest.restore(tunnel.logged(), record, log.format());
        }
        record.pool(target.pool());
        record.endpoint(binding.endpoint(), target.tier());
        record.affinity(target.affinity());
        record.end(ending, failure);
        log.write(worker, record);
    }

    @Override
    public String routeLabel() {
        return target.route();
    }

    @Override
    public String poolName() {
        return target.pool();
    }

    @Override
    public Client client() {
        return client;
    }

    @Override
    public boolean movable() {
        return relay.movable();
    }

    @Override
    public DetachedConnection detach() {
        Accepted aged = new Accepted(accepted.listener(), accepted.client(), ageNanos(), accepted.bufferBytes());
        leave();
        return new Relayed(aged, target, tunnel, relay.detach());
    }

    @Override
    public boolean matches(ConnectionFilter filter) {
        InetAddress realClient = tunnel == null ? null : tunnel.realClient();
        return down.open()
                && (filter.matches(this, client, binding.endpoint())
                        || (realClient != null
                                && filter.matches(id(), owner().name(), realClient, null, binding.endpoint())));
    }

    @Override
    public void endSelected(ConnectionFilter filter) {
        relay.reset(By.DISCONNECT);
    }

    @Override
    public void disconnectFrom(Predicate<Endpoint> leave, boolean isDown) {
        if (leave.test(binding.endpoint())) {
            relay.reset(By.leaving(isDown));
        }
    }

    @Override
    public void drain() {
        if (tunnel != null) {
            relay.endWithin(
                    binding.listener().settings() instanceof ListenerSettings.Http current
                            ? current.http().tunnelDrainNanos()
                            : tunnel.drainNanos());
        }
    }

    @Override
    public void recheckAdmission() {
        if (tunnel == null) {
            return;
        }
        InetAddress realClient = tunnel.realClient();
        if (ClientGate.rejects(this, worker, client)
                || (realClient != null && ClientGate.rejectsBehind(this, client, realClient))) {
            drain();
        }
    }

    @Override
    public void endKeepAlive() {
        drain();
    }

    @Override
    public void abort() {
        relay.reset(By.STOP);
    }

    @Override
    public ConnectionStatus status() {
        TcpCounts counts = down.counts();
        String backend = IpLiteral.textWithPort(relay.backend());
        return new ConnectionStatus(
                owner().name(), client.toString(), backend, ageNanos(), counts.received(), counts.sent());
    }

    @Override
    public void measure(Footprint footprint) {
        if (!down.open()) {
            return;
        }
        footprint.add(OBJECT_BYTES + client.heldBytes());
        if (tunnel != null) {
            for (String text : tunnel.logged().values()) {
                footprint.add(text.length());
            }
        }
        relay.measure(footprint);
    }

    @Override
    public void shed(HolderState state, long bytes) {
        relay.shed();
    }
}
