package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.WhenFull;
import io.millrace.proxy.config.value.PortRange;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.socket.Descriptors;
import io.millrace.proxy.net.socket.EphemeralPorts;
import io.millrace.proxy.net.socket.Sockets;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the port ranges of a configuration take from the process and the machine. Threading: the thread that applies it. */
@NullMarked
final class RangeResources {

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    /** A longer range has one socket for each port, and spreads its ports over the workers. */
    private static final int MAX_PORTS_ON_ALL_WORKERS = 64;

    private static final int MIN_FREE_DESCRIPTORS = 256;
    private static final int MIN_EPHEMERAL_PORTS = 1024;

    private final int workers;
    private final Transport transport;
    private final BitSet warnedOf = new BitSet();

    RangeResources(int workers, Transport transport) {
        this.workers = workers;
        this.transport = transport;
    }

    static boolean usesOneWorker(ListenerConfig listener, int port) {
        return listener.ranges().stream()
                .anyMatch(range -> range.size() > MAX_PORTS_ON_ALL_WORKERS && range.contains(port));
    }

    /** The file descriptors of all its ranges. */
    static int descriptors(Config config, int workers) {
        return descriptors(config, workers, (_, _) -> true);
    }

    private static int descriptors(Config config, int workers, BiPredicate<ListenerConfig, Integer> counted) {
        Map<InetAddress, Integer> udpSockets = new HashMap<>();
        int sum = 0;
        for (ListenerConfig listener : config.listeners()) {
            // Each socket can hold one waiting client, which no connection limit counts.
            int forTcp = listener.whenFull() == WhenFull.WAIT ? 2 : 1;
            for (int index = 0; index < listener.binds().size(); index++) {
                InetSocketAddress bind = listener.binds().get(index);
                if (PortRange.anyContains(listener.ranges(), bind.getPort()) && counted.test(listener, index)) {
                    int each = listener.protocol() == Protocol.UDP
                            ? udpSockets.computeIfAbsent(bind.getAddress(), Sockets::udpSockets)
                            : forTcp;
                    sum += usesOneWorker(listener, bind.getPort()) ? each : each * workers;
                }
            }
        }
        return sum;
    }

    /**
     * Fails before any socket is opened, so that running traffic does not lack file descriptors meanwhile.
     *
     * @param isNew whether the bind with this index has no socket yet
     */
    void check(Config next, BiPredicate<ListenerConfig, Integer> isNew) throws ConfigChangeException {
        int all = descriptors(next, workers);
        if (all == 0) {
            return;
        }
        int limit = Descriptors.limit();
        int needed = all > limit - MIN_FREE_DESCRIPTORS ? all : descriptors(next, workers, isNew);
        if (needed == 0) {
            return;
        }
        int free = Descriptors.free(limit);
        if (needed > free - MIN_FREE_DESCRIPTORS) {
            throw new ConfigChangeException(("the port ranges need %d file descriptors and traffic at least %d, but"
                            + " %d of %d are free (expected: fewer ports, or a higher ulimit -n or LimitNOFILE)")
                    .formatted(needed, MIN_FREE_DESCRIPTORS, free, limit));
        }
        BitSet ports = new BitSet();
        for (ListenerConfig listener : next.listeners()) {
            for (PortRange range : listener.ranges()) {
                ports.set(range.first(), range.last() + 1);
                if (transport == Transport.IO_URING
                        && listener.protocol() == Protocol.UDP
                        && range.size() > MAX_PORTS_ON_ALL_WORKERS) {
                    throw new ConfigChangeException("listener " + listener.name() + ": io_uring needs 300 KiB for each"
                            + " UDP socket (expected: node.transport auto, or ranges of at most "
                            + MAX_PORTS_ON_ALL_WORKERS + " ports)");
                }
            }
        }
        checkEphemeral(ports);
    }

    private void checkEphemeral(BitSet ports) throws ConfigChangeException {
        BitSet ephemeral = EphemeralPorts.unreserved();
        ports.and(ephemeral);
        int left = ephemeral.cardinality() - ports.cardinality();
        if (!ports.isEmpty() && left < MIN_EPHEMERAL_PORTS) {
            throw new ConfigChangeException("the port ranges leave " + left + " ports of net.ipv4.ip_local_port_range"
                    + " for connections to endpoints (expected: at least " + MIN_EPHEMERAL_PORTS + ")");
        }
        ports.andNot(warnedOf);
        if (!ports.isEmpty()) {
            warnedOf.or(ports);
            LOG.warn(
                    "ports {}-{} are ephemeral ports, so an outgoing connection that has one makes a start or reload"
                            + " fail; add them to the sysctl net.ipv4.ip_local_reserved_ports",
                    ports.nextSetBit(0),
                    ports.length() - 1);
        }
    }
}
