package io.millrace.proxy.behaviour.health;

import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Configuration text and clients for a listener "web" in front of {@link CheckedServer}s. */
final class CheckedSite {

    static final String FAST_CHECK = "health-check: { type: http, " + Watched.AT_ONCE + " }";

    private CheckedSite() {}

    /** One zone for each of {@code tiers}; {@code poolLines} are further keys of the pool, one a line. */
    static String text(String protocol, List<String> poolLines, List<List<CheckedServer>> tiers) {
        List<String> zones = new ArrayList<>();
        for (List<CheckedServer> servers : tiers) {
            int tier = zones.size();
            zones.add("      - { name: zone-%d, role: %s, tier: %d, endpoints: %s }\n"
                    .formatted(
                            tier,
                            tier == 0 ? "primary" : "backup",
                            tier,
                            servers.stream()
                                    .map(server -> server.endpoint(protocol))
                                    .toList()));
        }
        return Setup.listener("web", protocol, List.of()) + Setup.pool(poolLines, zones.toArray(String[]::new));
    }

    /** The servers that respond to twelve new clients, or the status of a refusal. */
    static Set<String> responders(TestNode node, String protocol) throws IOException {
        Set<String> names = new TreeSet<>();
        for (int i = 0; i < 12; i++) {
            if (protocol.equals("udp")) {
                try (UdpClient client = UdpClient.of(node.web())) {
                    names.add(client.ask("?").replace(":?", ""));
                }
            } else {
                WireResponse response = node.exchange(Watched.GET);
                names.add(response.status() == 200 ? response.text() : String.valueOf(response.status()));
            }
        }
        return names;
    }
}
