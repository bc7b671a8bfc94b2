package io.millrace.bench.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** Real BIRD with the generated files on the nodes of a site, and a BIRD router that spreads connections over them. */
final class EcmpGroup {
    static final String ADDRESS = "192.0.2.10";

    private static final String ROUTER_FILE = """
            protocol device {}
            protocol bfd { interface "*" { interval 100 ms; multiplier 3; }; }
            protocol kernel { merge paths on; ipv4 { export all; }; }
            template bgp node {
                local as 65000; bfd on; connect delay time 1; error wait time 1, 2;
                ipv4 { import all; export none; };
            }
            """;

    private final LabSite site;
    private final int router;
    private final List<Integer> nodes;

    EcmpGroup(LabSite site, int router, List<Integer> nodes) {
        this.site = site;
        this.router = router;
        this.nodes = nodes;
    }

    /** A node's {@code ha} section. */
    static String ha(int router) {
        return "{ addresses: [ " + ADDRESS + "/24 ], bgp: { local-as: 65001," + " neighbors: [ { address: 10.77.0."
                + router + ", as: 65000 } ], bfd: 100ms } }";
    }

    void startRouter(int clients) throws IOException {
        String sessions = nodes.stream()
                .map(host -> "protocol bgp from node { neighbor " + site.address(host) + " as 65001; }\n")
                .collect(Collectors.joining());
        startRouter(clients, Files.writeString(site.file("router.conf"), ROUTER_FILE + sessions));
    }

    void startRouter(int clients, Path file) {
        site.shell(router, """
                cd /proc/sys/net/ipv4
                echo 1 > ip_forward
                echo 1 > fib_multipath_hash_policy
                echo 0 > conf/all/send_redirects
                echo 0 > conf/eth0/send_redirects
                """);
        site.shell(clients, "ip route add " + ADDRESS + " via " + site.address(router));
        startBird(router, file);
    }

    /** Gives a host the address, and starts the programs that announce it. */
    void join(int host) throws IOException {
        site.shell(host, "ip address add " + ADDRESS + "/32 dev lo");
        startBird(host, site.generate("bird", host));
        site.start(host, "watch", LabSite.millrace("ha", "watch", site.config(host), "--bird-socket", socket(host)));
    }

    /** At the priority that Keepalived gives itself, so that a busy machine does not delay BFD packets. */
    private void startBird(int host, Path file) {
        site.start(host, "bird", List.of("nice", "-n", "-20", "bird", "-d", "-c", file.toString(), "-s", socket(host)));
    }

    private String socket(int host) {
        return site.file("bird-" + host + ".ctl").toString();
    }

    void awaitBfd() {
        String script = "birdc -s '" + socket(router) + "' show bfd sessions 2>&1 || true";
        site.await(
                "BFD is up",
                () -> site.shell(router, script)
                                .lines()
                                .filter(line -> line.contains(" Up "))
                                .count()
                        == nodes.size());
    }

    List<Integer> nextHops() {
        String route = site.output(router, List.of("ip", "route", "show", ADDRESS));
        return nodes.stream()
                .filter(host -> route.contains("via " + site.address(host) + " "))
                .toList();
    }
}
