package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.PortRange;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.Descriptors;
import io.millrace.proxy.traffic.listener.BoundSocket;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The log lines that describe a start and a reload. */
@NullMarked
final class LifecycleLog {

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    private static final int MAX_CHANGES_LOGGED = 50;

    /** Far more would overflow the log's queue, which raises an alarm. */
    private static final int MAX_POOLS_LOGGED = 1000;

    private LifecycleLog() {}

    static void resources(
            String node, Workers workers, Transport.Choice transport, int connections, int fileLimit, int freeFiles) {
        LOG.info(
                "node {}: {} workers on {} ({}), at most {} connections of {} descriptors",
                node,
                workers.count(),
                transport.transport(),
                transport.reason(),
                connections,
                fileLimit);
        LOG.info("memory budget for connections: {} MiB", workers.memory().limitBytes() >> 20);
        if (connections > Descriptors.fittingConnections(freeFiles)) {
            LOG.warn(
                    "limits.connections is {}, but {} descriptors are enough for {} only; raise the limit (ulimit -n)",
                    connections,
                    fileLimit,
                    Descriptors.fittingConnections(freeFiles));
        }
    }

    static void started(Config config, List<BoundSocket> sockets) {
        List<PortRange> ranges = config.listeners().stream()
                .flatMap(listener -> listener.ranges().stream())
                .toList();
        Map<String, List<InetSocketAddress>> addresses = new LinkedHashMap<>();
        for (BoundSocket socket : sockets) {
            String protocol =
                    socket.quic() ? "http3" : Changes.lowerCase(socket.owner().protocol());
            addresses
                    .computeIfAbsent(socket.owner().name() + " (" + protocol + ")", _ -> new ArrayList<>())
                    .add(new InetSocketAddress(
                            socket.configured().getAddress(), socket.bound().getPort()));
        }
        addresses.forEach((listener, own) -> PortRange.texts(own, ranges, IpLiteral::textWithPort)
                .forEach(address -> LOG.info("listener {} on {}", listener, address)));
        config.pools().stream().limit(MAX_POOLS_LOGGED).forEach(pool -> LOG.info(Changes.describe(pool)));
        if (config.pools().size() > MAX_POOLS_LOGGED) {
            LOG.info("and {} more pools", config.pools().size() - MAX_POOLS_LOGGED);
        }
    }

    static void reloaded(Config before, Config next, long tookNanos) {
        warnOfWhatNeedsRestart(before.node(), next.node());
        LOG.info(
                "configuration reloaded in {} ms: {} listeners, {} pools",
                tookNanos / 1_000_000,
                next.listeners().size(),
                next.pools().size());
        List<String> changes = Changes.between(before, next);
        changes.stream().limit(MAX_CHANGES_LOGGED).forEach(LOG::info);
        if (changes.size() > MAX_CHANGES_LOGGED) {
            LOG.info("and {} more changes", changes.size() - MAX_CHANGES_LOGGED);
        }
    }

    private static void warnOfWhatNeedsRestart(NodeConfig running, NodeConfig next) {
        if (running.workers() != next.workers() || running.transport() != next.transport()) {
            LOG.warn("node: a change of workers or transport takes effect with the next start or millrace upgrade");
        }
        if (running.prioritizeTraffic() != next.prioritizeTraffic()) {
            LOG.warn("node: a change of prioritize-traffic takes effect with the next start or millrace upgrade");
        }
    }
}
