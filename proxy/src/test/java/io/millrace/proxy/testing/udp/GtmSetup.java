package io.millrace.proxy.testing.udp;

import io.millrace.proxy.feature.gtm.NodeGtm;
import io.millrace.proxy.node.Node;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Configurations of the traffic manager for tests. Its checks go to loopback, never to the addresses that it answers. */
public final class GtmSetup {

    public static final String WWW = "www.gtm.example";
    public static final String EAST = "192.0.2.1";
    public static final String WEST = "198.51.100.1";

    private GtmSetup() {}

    /** Pools east and west without checks. {@link #WWW} prefers east, except for 203.0.113.0/24. */
    public static String twoRegions() {
        return """
                gtm:
                  bind: "127.0.0.1:0"
                  failback: manual
                  domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
                  address-pools:
                    - { name: east, addresses: [ 192.0.2.1 ] }
                    - { name: west, addresses: [ 198.51.100.1 ] }
                  services:
                    - name: www.gtm.example
                      policies:
                        - { from: [ 203.0.113.0/24 ], default: [ west ] }
                        - { default: [ east ], backup: [ west ] }
                """;
    }

    /** The same, with a quick HTTP check of east. */
    public static String checkingEast(int port, String path) {
        String check = "health-check: { type: http, address: 127.0.0.1, port: %d, path: \"%s\", interval: 50ms,"
                + " longest-interval: 50ms, timeout: 5s, rise: 1, fall: 1 }";
        return twoRegions().replace("[ 192.0.2.1 ]", "[ 192.0.2.1 ], " + check.formatted(port, path));
    }

    /** Further services s0, s1 and so on, to append to one of the above. */
    public static String services(int count) {
        return IntStream.range(0, count)
                .mapToObj(
                        i -> "    - { name: s" + i + ".gtm.example, policies: [ { default: east, backup: west } ] }\n")
                .collect(Collectors.joining());
    }

    public static DnsClient client(Node node) {
        return new DnsClient(NodeGtm.active(node.context()).server().addresses().get(0));
    }
}
