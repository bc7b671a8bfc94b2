package io.millrace.proxy.testing;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.admin.Admin;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.millrace.proxy.testing.udp.GtmSetup;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;

/** A node that has every meter there is. */
public final class EveryMeter implements AutoCloseable {
    private static final X509Bundle CERTIFICATE = Certificates.ecdsa("a.example");

    private final RecordingBackend backend;
    private final TestNode node;
    private final Admin admin;

    private EveryMeter(RecordingBackend backend, TestNode node, Admin admin) {
        this.backend = backend;
        this.node = node;
        this.admin = admin;
    }

    /** @param folder for its files */
    public static EveryMeter start(Path folder) throws Exception {
        Certificates.write(folder, "a", CERTIFICATE);
        Certificates.writeAuthority(folder, "ca", Certificates.authority());
        Certificates.write(
                folder,
                "node",
                Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, "node")
                        .addExtendedKeyUsageClientAuth()
                        .buildIssuedBy(Certificates.authority()));
        RevocationLists.write(
                folder.resolve("a.crl"), CERTIFICATE, Instant.now().plus(1, ChronoUnit.DAYS));
        Files.writeString(folder.resolve("endpoints.yaml"), "endpoints: []\n");
        RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
        PluginJars.write(folder.resolve("a.jar"), ResourceFilter.class, Map.of());
        String text = """
                plugins: [ %1$s/a.jar ]
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    access-log: { to: %1$s/access.log }
                    routes:
                      - { match: { host: "*.example.com", path: /v1/ }, pool: app, max-body: 1MiB, buffering: on }
                      - { match: { path: /jwt/ }, pool: app, auth: { jwt: { issuer: a, audience: a, keys: %1$s/a.pem } } }
                      - { match: { path: /filtered/ }, pool: app, filters: resource }
                      - { pool: app, cache: on }
                  - name: secure
                    bind: 127.0.0.1:0
                    protocol: https
                    pool: app
                    tls:
                      certificates: [ { certificate: %1$s/a.pem, key: %1$s/a.key } ]
                      client-auth: { mode: optional, ca: %1$s/a.pem, crl: %1$s/a.crl }
                  - { name: db, bind: "127.0.0.1:0", protocol: tcp, pool: app }
                  - { name: dns, bind: "127.0.0.1:0", protocol: udp, pool: app, bandwidth-group: public }
                links: [ { name: line, source: 127.0.0.1, bandwidth: 1Gbit } ]
                bandwidth-groups: [ { name: public, rate: 1Gbit } ]
                pools:
                  - name: app
                    overload: on
                    affinity: { table: { on: source } }
                    zones: [ { name: a, capacity: 1M, endpoints: [ "%2$s" ] } ]
                  - name: new
                    via: line
                    discovery: { file: %1$s/endpoints.yaml }
                    upstream-protocol: h2
                    tls: { certificate: %1$s/a.pem, key: %1$s/a.key, ca: %1$s/a.pem }
                    zones: [ { name: a, endpoints: [ "%2$s" ] } ]
                admin: { tls: { certificate: %1$s/a.pem, key: %1$s/a.key, client-ca: %1$s/a.pem } }
                alarms:
                  - { name: pager, command: [ /bin/true ], on: pool-empty }
                kubernetes: { server: "http://127.0.0.1:1" }
                acme: { accept-terms: true, directory: "https://127.0.0.1:1/" }
                ha: { addresses: [ 192.0.2.10 ] }
                cluster:
                  bind: 127.0.0.1:%3$d
                  peers: [ 127.0.0.1:1 ]
                  ready-within: 1s
                  tls: { certificate: %1$s/node.pem, key: %1$s/node.key, ca: %1$s/ca.pem }
                """.formatted(folder, backend.address(), freePort());
        TestNode node = TestNode.startWithState(folder.resolve("state"), text + GtmSetup.twoRegions());
        // Its configuration has no admin section, so that it binds no port.
        ConfigReader.Valid read = (ConfigReader.Valid) ConfigReader.read("test.yaml", Setup.http(backend.address()));
        Admin admin = Admin.open(read.config(), Inheritance.none());
        admin.begin(node.node(), null, read);
        return new EveryMeter(backend, node, admin);
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    /** Sends some requests. Time: a node that is alone in its cluster takes its first client after some seconds. */
    public void serve(int requests) throws IOException {
        try (RawClient client = node.connect()) {
            for (int i = 0; i < requests; i++) {
                client.exchange("GET /v1/ HTTP/1.1\r\nHost: www.example.com\r\n\r\n");
            }
        }
    }

    public TestNode node() {
        return node;
    }

    @Override
    public void close() throws IOException {
        node.close();
        admin.close();
        backend.close();
    }
}
