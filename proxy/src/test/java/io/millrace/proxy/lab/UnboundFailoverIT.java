package io.millrace.proxy.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.DnsClient;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * DNS failover as clients see it through a real Unbound. The region of one service is killed, so that it refuses
 * connections; that of another is frozen, so that it is silent. Both fail over to a third region.
 */
class UnboundFailoverIT {

    private static final List<String> SERVICES = List.of("killed", "frozen");
    private static final int CLIENTS = 20;

    private static final int REQUEST_INTERVAL_MILLIS = 250;
    private static final int REQUEST_TIMEOUT_MILLIS = 2000;

    private static final long WINDOW_NANOS = SECONDS.toNanos(1);

    /** @param region the one that responded; empty if the request failed */
    private record Request(String service, long startNanos, String region) {}

    @TempDir
    private Path directory;

    private final Queue<Request> requests = new ConcurrentLinkedQueue<>();

    /** The region of the latest response, by service and client subnet. */
    private final Map<List<String>, String> latestRegions = new ConcurrentHashMap<>();

    private int httpPort;

    @Test
    @Tag("ha")
    void everyClientReachesTheOtherRegion() throws Exception {
        failOver(Duration.ofSeconds(2));
    }

    /** Prints the figures for docs/recovery/GTM.md. */
    @Test
    @Tag("benchmarks")
    void everyClientReachesTheOtherRegionWithATtlOfTenSeconds() throws Exception {
        failOver(Duration.ofSeconds(10));
    }

    private void failOver(Duration ttl) throws Exception {
        httpPort = FreePorts.next();
        InetSocketAddress resolver = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
        ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
        try (ChildProcess killed = region("killed", "127.0.0.2");
                ChildProcess frozen = region("frozen", "127.0.0.3");
                ChildProcess backup = region("backup", "127.0.0.4");
                TestNode node = TestNode.start(config(ttl));
                ChildProcess unbound =
                        unbound(resolver, GtmSetup.client(node.node()).server());
                Background clients = new Background()) {
            unbound.awaitLine(line -> line.contains("start of service"));
            startClients(new DnsClient(resolver), ttl, clock, clients);
            awaitAllClientsAt(service -> service);

            long failedNanos = System.nanoTime();
            killed.signal("KILL");
            frozen.signal("STOP");
            try {
                awaitAllClientsAt(service -> "backup");
                awaitRequestsUntil(System.nanoTime() + WINDOW_NANOS);
            } finally {
                frozen.signal("KILL");
            }
            clock.shutdownNow();

            assertThat(backup.alive()).isTrue();
            for (String service : SERVICES) {
                System.out.printf(
                        "%s region, TTL %d s: 90 %% of requests moved within %d ms%n",
                        service, ttl.toSeconds(), millisUntilMoved(service, failedNanos));
            }
        } finally {
            clock.shutdownNow();
        }
        assertThat(Files.readAllLines(directory.resolve("queries.log")))
                .as("Unbound sent client subnets and randomised the case")
                .anyMatch(line -> line.contains("198.18.7.0/24/24"))
                .anyMatch(line -> line.matches(".*\"name\":\"[^\"]*[A-Z].*"))
                .as("Unbound cached the answers")
                .hasSizeLessThan(requests.size() / 2);
    }

    /** Each client subnet is a source of its own, so that Unbound caches its answer separately. */
    private String config(Duration ttl) {
        String service = """
                    - name: %1$s.gtm.example
                      ttl: %3$ds
                      policies:
                %2$s        - { default: [ backup ] }
                """;
        String policies = IntStream.range(0, CLIENTS)
                .mapToObj(
                        i -> "        - { from: [ " + subnet(i) + "/24 ], default: [ REGION ], backup: [ backup ] }\n")
                .collect(Collectors.joining());
        return """
                x-check: &check { health-check: { type: http, port: %d, interval: 1s } }
                gtm:
                  bind: "127.0.0.1:0"
                  query-log: %s
                  domains: [ { name: gtm.example, name-servers: [ { name: ns.gtm.example, addresses: [ 127.0.0.1 ] } ] } ]
                  address-pools:
                    - { name: killed, addresses: [ 127.0.0.2 ], <<: *check }
                    - { name: frozen, addresses: [ 127.0.0.3 ], <<: *check }
                    - { name: backup, addresses: [ 127.0.0.4 ], <<: *check }
                  services:
                """.formatted(httpPort, directory.resolve("queries.log"))
                + SERVICES.stream()
                        .map(name -> service.formatted(name, policies.replace("REGION", name), ttl.toSeconds()))
                        .collect(Collectors.joining());
    }

    private static String subnet(int client) {
        return "198.18." + client + ".0";
    }

    private ChildProcess region(String name, String address) throws IOException {
        Path file = Files.writeString(directory.resolve(name + ".cfg"), """
                global
                    maxconn 500
                frontend region
                    mode http
                    timeout client 5s
                    bind %s:%d
                    http-request return status 200 content-type text/plain string %s
                """.formatted(address, httpPort, name));
        ChildProcess process = new ChildProcess(Map.of(), Programs.haproxy(), "-db", "-f", file.toString());
        try {
            Await.until("region " + name + " serves", () -> get(address).equals(name));
        } catch (AssertionError notStarted) {
            process.close();
            throw notStarted;
        }
        return process;
    }

    /** A local root zone holds the user's CNAME records, and Unbound can send to loopback only. */
    private ChildProcess unbound(InetSocketAddress listen, InetSocketAddress millrace) throws IOException {
        Files.writeString(directory.resolve("root.zone"), """
                . 3600 SOA ns.invalid. hostmaster.invalid. 1 3600 600 86400 60
                . 3600 NS ns.invalid.
                killed.shop.example. 3600 CNAME killed.gtm.example.
                frozen.shop.example. 3600 CNAME frozen.gtm.example.
                """);
        Path file = Files.writeString(
                directory.resolve("unbound.conf"), """
                server:
                    interface: 127.0.0.1@%d
                    outgoing-interface: 127.0.0.1
                    do-ip6: no
                    do-not-query-localhost: no
                    directory: "%s"
                    chroot: ""
                    username: ""
                    pidfile: ""
                    use-syslog: no
                    module-config: "subnetcache iterator"
                    send-client-subnet: 127.0.0.1
                    use-caps-for-id: yes
                auth-zone:
                    name: "."
                    zonefile: "root.zone"
                    for-downstream: no
                    for-upstream: yes
                    fallback-enabled: no
                stub-zone:
                    name: "gtm.example"
                    stub-addr: 127.0.0.1@%d
                """.formatted(listen.getPort(), directory, millrace.getPort()));
        return new ChildProcess(Map.of(), Programs.unbound(), "-d", "-c", file.toString());
    }

    /**
     * Clients begin one after the other during one TTL, so that their cached answers have all ages. They do not wait for a
     * response before the next request, so a silent region cannot reduce its own share of the requests.
     */
    private void startClients(DnsClient resolver, Duration ttl, ScheduledExecutorService clock, Background threads) {
        for (String service : SERVICES) {
            for (int client = 0; client < CLIENTS; client++) {
                String subnet = subnet(client);
                var unused = clock.scheduleAtFixedRate(
                        () -> {
                            var unusedResult = threads.start(() -> requests.add(request(resolver, service, subnet)));
                        },
                        client * ttl.toMillis() / CLIENTS,
                        REQUEST_INTERVAL_MILLIS,
                        MILLISECONDS);
            }
        }
    }

    private Request request(DnsClient resolver, String service, String subnet) {
        long startNanos = System.nanoTime();
        try {
            List<String> addresses = resolver.resolve(service + ".shop.example", subnet);
            String region = addresses.isEmpty() ? "" : get(addresses.get(0));
            if (!region.isEmpty()) {
                latestRegions.put(List.of(service, subnet), region);
            }
            return new Request(service, startNanos, region);
        } catch (UncheckedIOException unresolved) {
            return new Request(service, startNanos, "");
        }
    }

    /** The body of the response; empty if there is none. */
    private String get(String address) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address, httpPort), REQUEST_TIMEOUT_MILLIS);
            socket.setSoTimeout(REQUEST_TIMEOUT_MILLIS);
            socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
            return response.substring(response.lastIndexOf('\n') + 1);
        } catch (IOException failed) {
            return "";
        }
    }

    private void awaitAllClientsAt(UnaryOperator<String> regionOfService) {
        Poll.until(
                () -> "all clients at their region: " + latestRegions,
                () -> latestRegions.size() == SERVICES.size() * CLIENTS
                        && latestRegions.entrySet().stream()
                                .allMatch(client -> client.getValue()
                                        .equals(regionOfService.apply(
                                                client.getKey().get(0)))));
    }

    /** Waits for a request that started after {@code nanos} and the time that earlier ones may take to fail. */
    private void awaitRequestsUntil(long nanos) {
        long endNanos = nanos + MILLISECONDS.toNanos(REQUEST_TIMEOUT_MILLIS);
        Poll.until(
                () -> "clients send requests",
                () -> requests.stream().anyMatch(request -> request.startNanos() - endNanos > 0));
    }

    /** The part of a service's requests in the second before {@code endNanos} that {@code region} served. */
    private double share(String service, String region, long endNanos) {
        return requests.stream()
                .filter(request -> request.service().equals(service))
                .filter(request ->
                        endNanos - request.startNanos() > 0 && endNanos - request.startNanos() <= WINDOW_NANOS)
                .mapToInt(request -> request.region().equals(region) ? 1 : 0)
                .average()
                .orElse(0);
    }

    private long millisUntilMoved(String service, long failedNanos) {
        long millis = 0;
        while (share(service, "backup", failedNanos + MILLISECONDS.toNanos(millis)) < 0.9) {
            assertThat(millis)
                    .as("%s: a window in which 90 %% had moved", service)
                    .isLessThan(NANOSECONDS.toMillis(System.nanoTime() - failedNanos));
            millis += 100;
        }
        return millis;
    }
}
