package io.millrace.proxy.compat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The node that writes the stored data of a release, and reads it again. Stored records refer to the names and
 * addresses in this configuration, so add to it but change nothing.
 *
 * <p>Its pools have no health checks, so it connects to no endpoint but those that {@link #start} is given.
 */
final class StatefulNode {
    /** The state directory, relative to the node's directory. */
    static final String STATE = "state";

    /** So many that a drill plan with all of them needs more than one record. */
    static final List<String> FLEET = IntStream.range(100, 130)
            .mapToObj(host -> "192.0.2." + host + ":80")
            .toList();

    /** The cluster cannot bind port 0. On an address that other tests do not use, a free port stays free. */
    private static final String CLUSTER_HOST = "127.0.86.1";

    private static final String CONFIGURATION = """
            node: { name: n1, workers: 1, transport: %s, state-dir: %s }
            include: [ site.yaml ]
            admin: { bind: "127.0.0.1:0" }
            cluster: { name: site, bind: "%s:%d", overrides: shared }
            listeners:
              - { name: web, bind: "127.0.0.1:0", protocol: http, pool: shop, access-log: off }
              - name: www
                bind: 127.0.0.1:0
                protocol: http
                access-log: off
                routes:
                  - match: { path: /pay/ }
                    pool: pay
                    auth: { jwt: { issuer: id, audience: pay, keys: "http://%8$s/jwks" } }
                  - { pool: pages, cache: { default-ttl: 1h } }
            links:
              - { name: line-1, source: 127.0.0.1, bandwidth: 1Gbit }
              - { name: line-2, source: 127.0.0.2, bandwidth: 1Gbit }
              - { name: line-3, source: 127.0.0.3, bandwidth: 1Gbit }
            pools:
              - name: shop
                via: { primary: [ line-1 ], backup: [ line-2 ] }
                failover: { slow-start: 0s, ramp-step: 100%% }
                zones:
                  - { name: east, capacity: 50000/s, endpoints: [ "%s" ] }
                  - { name: west, capacity: 50000/s, endpoints: [ "%s" ] }
              - name: batch
                zones:
                  - { name: old, endpoints: [ "192.0.2.31:80" ] }
                  - { name: new, endpoints: [ "192.0.2.32:80", "192.0.2.33:80" ] }
                  - { name: fleet, endpoints: [ %s ] }
              - name: held
                failover: { failback: manual, overprovisioning: off, slow-start: 0s, ramp-step: 100%% }
                zones:
                  - { name: main, endpoints: [ "192.0.2.21:80" ] }
                  - { name: spare, role: backup, endpoints: [ "192.0.2.22:80" ] }
              - name: app
                zones:
                  - { name: a, endpoints: [ "192.0.2.1:80", "192.0.2.2:80", "192.0.2.3:80", "192.0.2.4:80" ] }
                  - { name: b, endpoints: [ "192.0.2.5:80", "192.0.2.6:80" ] }
                  - { name: c, endpoints: [ "192.0.2.7:80" ] }
              - { name: pages, endpoints: [ "%8$s" ] }
              - name: pay
                discovery: { consul: { server: "http://%8$s", service: pay, tag: v2, datacenter: east } }
            gtm:
              bind: "127.0.0.1:0"
              failback: manual
              domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
              address-pools:
                - { name: main, addresses: [ 198.51.100.1 ] }
                - { name: spare, addresses: [ 198.51.100.2 ] }
                - { name: drilled, addresses: [ 198.51.100.3 ] }
                - { name: pair, addresses: [ 198.51.100.4, 198.51.100.5 ] }
                - { name: busy, addresses: [ 198.51.100.6 ], capacity: 8000/s }
                - { name: checked, addresses: [ 127.0.0.1 ], health-check: { type: tcp, port: %9$s } }
              services:
                - { name: held.gtm.example, policies: [ { name: all, default: main, backup: spare } ] }
                - { name: drilled.gtm.example, ttl: 5s, policies: [ { name: all, default: drilled, backup: spare } ] }
                - { name: pinned.gtm.example, policies: [ { name: all, default: pair, backup: spare } ] }
                - { name: pair.gtm.example, policies: [ { name: all, default: pair } ] }
                - { name: busy.gtm.example, policies: [ { name: all, default: busy } ] }
                - { name: checked.gtm.example, policies: [ { name: all, default: checked } ] }
            """;

    private static final String INCLUDED = """
            listeners:
              - name: limited
                bind: 127.0.0.1:0
                protocol: http
                access-log: off
                rate-limit: [ { by: source, rate: 1/h }, { by: { header: X-Key }, rate: 2/h, group: keys } ]
                respond: { status: 200 }
            pools:
              - { name: learned, overload: on, endpoints: [ "192.0.2.61:80" ] }
            """;

    private StatefulNode() {}

    /**
     * Starts the node in {@code directory}, with these endpoints in the two zones of pool {@code shop}.
     *
     * @param services the address of its Consul agent, its JWKS server and the endpoint of pool {@code pages}
     */
    static AdminNode start(Path directory, String east, String west, String services) throws Exception {
        Files.writeString(directory.resolve("site.yaml"), INCLUDED);
        return AdminNode.start(
                directory,
                CONFIGURATION.formatted(
                        TestTransport.name(),
                        STATE,
                        CLUSTER_HOST,
                        freePort(),
                        east,
                        west,
                        String.join(", ", FLEET),
                        services,
                        services.substring(services.indexOf(':') + 1)));
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName(CLUSTER_HOST))) {
            return socket.getLocalPort();
        }
    }
}
