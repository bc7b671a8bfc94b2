package io.millrace.proxy.feature.bans;

import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.value.Cidr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The reasons why a ban needs {@code --force}. */
@NullMarked
final class BanRisks {

    private static final int WIDEST_IPV4_BITS = 16;
    private static final int WIDEST_IPV6_BITS = 32;

    private BanRisks() {}

    /** {@code knownPeers} are those that the node has found, which includes the addresses of host names. */
    static List<String> of(Block block, Config config, List<InetAddress> knownPeers) {
        List<String> risks = new ArrayList<>();
        int widest = block.ipv4() ? WIDEST_IPV4_BITS : WIDEST_IPV6_BITS;
        if (block.prefixBits() < widest) {
            risks.add(block + " is wider than /" + widest);
        }
        config.listeners().stream()
                .filter(listener -> proxies(listener).map(Block::of).anyMatch(block::overlaps))
                .findFirst()
                .ifPresent(listener -> risks.add(block + " covers a trusted proxy of listener " + listener.name()
                        + ", and so all the clients behind it"));
        if (Stream.concat(knownPeers.stream(), nodes(config)).map(Block::of).anyMatch(block::overlaps)) {
            risks.add(block + " covers a node of the cluster");
        }
        return risks;
    }

    private static Stream<Cidr> proxies(ListenerConfig listener) {
        return Stream.concat(
                Stream.ofNullable(listener.forwarded()).flatMap(forwarded -> forwarded.trustedProxies().stream()),
                Stream.ofNullable(listener.proxyProtocol()).flatMap(header -> header.from().stream()));
    }

    private static Stream<InetAddress> nodes(Config config) {
        ClusterConfig cluster = config.cluster();
        return cluster == null
                ? Stream.empty()
                : Stream.concat(Stream.of(cluster.bind()), cluster.peers().stream())
                        .filter(address -> !address.isUnresolved())
                        .map(InetSocketAddress::getAddress);
    }
}
