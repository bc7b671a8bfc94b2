package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.MovableUdpSocket;
import io.millrace.proxy.net.socket.UdpPort;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.traffic.l4.udp.MovedFlow.FlowTarget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The flows of one port in an upgrade. While it is paused they neither receive responses nor expire, and one that ends is
 * not logged, because the other process has it too.
 *
 * <p>Threading: the worker of the port.
 */
@NullMarked
public final class PortFlows {

    /** About a millisecond's work, for which others wait. */
    private static final int MOST_RESUMED_AT_ONCE = 200;

    /** Nothing connects to a removed endpoint, so only its name matters. */
    private static final Endpoint.Way PLAIN =
            new Endpoint.Way(new UpstreamConfig(null, UpstreamProtocol.H1, null, SendProxy.OFF), null);

    private final UdpRelay relay;
    private final Worker worker;
    private final UdpPort port;

    public PortFlows(UdpRelay relay, Worker worker, UdpPort port) {
        this.relay = relay;
        this.worker = worker;
        this.port = port;
    }

    /** Pins the backend sockets, so that another thread can send them. */
    public List<MovableUdpSocket> pin(boolean alsoShared) {
        List<MovableUdpSocket> pinned = new ArrayList<>();
        for (UdpFlow flow : relay.flowsOf(port)) {
            MovableUdpSocket socket = flow.socket();
            if (alsoShared || !socket.shared()) {
                socket.pin();
                pinned.add(socket);
            }
        }
        return pinned;
    }

    /** Returns the flows, the idlest first. */
    public List<MovedFlow> pause() {
        relay.pause(port, true);
        List<MovedFlow> moved = new ArrayList<>();
        for (UdpFlow flow : relay.flowsOf(port)) {
            flow.socket().pause();
            moved.add(flow.describe());
        }
        return moved;
    }

    /** Takes over flows of a predecessor, each with its descriptor. They are paused until {@link #resume}. */
    public void adopt(List<MovedFlow> flows, List<Integer> descriptors, int workers) {
        relay.pause(port, true);
        List<Pool> pools = relay.pools();
        if (pools.isEmpty()) {
            descriptors.forEach(TransferMessage::close);
            return;
        }
        Map<FlowTarget, Endpoint> endpoints = new HashMap<>();
        for (Pool pool : pools) {
            pool.counters().outcomes().touch();
            pool.endpoints().forEach(endpoint -> endpoints.put(FlowTarget.of(endpoint), endpoint));
        }
        for (int index = 0; index < flows.size(); index++) {
            MovedFlow flow = flows.get(index);
            Endpoint endpoint =
                    endpoints.computeIfAbsent(flow.target(), target -> removed(pools.getFirst(), target, workers));
            relay.adopt(port, flow, endpoint, descriptors.get(index));
        }
    }

    /** As after a reload, responses still arrive, and the client's next datagram goes to another endpoint. */
    private static Endpoint removed(Pool pool, FlowTarget target, int workers) {
        Endpoint endpoint =
                new Endpoint(new Endpoint.Identity(pool.name(), target.zone(), target.address(), PLAIN), workers);
        endpoint.retire();
        return endpoint;
    }

    /** The flows forward at once. Their responses wait in the kernel for the few turns that it takes to register all sockets. */
    public void resume() {
        if (relay.isPaused(port)) {
            relay.pause(port, false);
            List<UdpFlow> flows = relay.flowsOf(port);
            resume(flows, flows.size());
        }
    }

    /** The busiest first. */
    private void resume(List<UdpFlow> flows, int left) {
        if (relay.isPaused(port)) {
            return;
        }
        int rest = Math.max(0, left - MOST_RESUMED_AT_ONCE);
        flows.subList(rest, left).forEach(UdpFlow::resume);
        if (rest > 0) {
            var unused = worker.loop().schedule(() -> resume(flows, rest), 0, TimeUnit.NANOSECONDS);
        }
    }
}
