package io.millrace.proxy.lab.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.admin.Admin;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLSocket;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.MissingNode;

/** The configuration of a node that orders from a {@link LabCa}, and the clients of its admin API and of port 443. */
record AcmeNode(Path directory, String name, String address, String caPath) {
    private static final String COMMON = """
            node: { name: %1$s, workers: 1, transport: %2$s, state-dir: $DIR/%1$s }
            admin: { bind: "$ADDRESS:9900" }
            dns: { servers: [ "%3$s" ], search: [] }
            acme:
              directory: https://127.0.0.1:14000%4$s
              ca-file: $DIR/ca.pem
              email: ops@example.test
              accept-terms: true
            """;

    /** One that orders from {@link Pebble}. */
    AcmeNode(Path directory, String name, String address) {
        this(directory, name, address, "/dir");
    }

    /** Writes its file. {@code rest} follows the keys of {@code acme}; $DIR and $ADDRESS are replaced. */
    Path write(String rest) throws IOException {
        String text = COMMON.formatted(name, TestTransport.name(), LabCa.RESOLVER, caPath) + rest;
        return Files.writeString(
                directory.resolve(name + ".yaml"),
                text.replace("$DIR", directory.toString()).replace("$ADDRESS", address));
    }

    /** Starts it in this process. */
    AutoCloseable start(String rest) throws Exception {
        Path file = write(rest);
        ConfigReader.Result result = ConfigReader.readFile(file);
        if (!(result instanceof ConfigReader.Valid read)) {
            throw new AssertionError(result);
        }
        Admin admin = Admin.open(read.config(), Inheritance.none());
        Node node = Node.start(read.config());
        admin.begin(node, file, read);
        return () -> {
            admin.close();
            node.stop(Duration.ZERO);
        };
    }

    static String get(String host, String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n";
    }

    WireResponse exchange(int port, String request) {
        try (RawClient client = RawClient.connect(new InetSocketAddress(address, port))) {
            return client.exchange(request);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String admin(String path) {
        WireResponse response = exchange(9900, get(address + ":9900", path));
        assertThat(response.status()).as("%s: %s", path, response.text()).isEqualTo(200);
        return response.text();
    }

    void renew(String host) {
        String body = "{\"name\":\"" + host + "\"}";
        String head = """
                POST /certificates/renew HTTP/1.1\r
                Host: %s:9900\r
                Content-Type: application/json\r
                Content-Length: %d\r
                \r
                """;
        WireResponse response = exchange(9900, head.formatted(address, body.length()) + body);
        assertThat(response.status()).as(response.text()).isBetween(200, 202);
    }

    /** The admin API's entry for the ACME certificate of {@code host}, once it fits. */
    JsonNode await(String host, Predicate<JsonNode> fits) {
        AtomicReference<JsonNode> entry = new AtomicReference<>();
        Poll.until(() -> host + " on " + name + ": " + admin("/certificates"), () -> {
            entry.set(entry(host));
            return fits.test(entry.get());
        });
        return entry.get();
    }

    JsonNode entry(String host) {
        for (JsonNode entry :
                new ObjectMapper().readTree(admin("/certificates")).get("certificates")) {
            if (entry.get("name").asString().equals(host)
                    && entry.get("source").asString().equals("acme")) {
                return entry;
            }
        }
        return MissingNode.getInstance();
    }

    /** The fingerprint that the admin API reports, once the node has stored a certificate and serves it. */
    String awaitCertificate(String host) {
        return await(host, entry -> entry.has("orderedBy")).get("fingerprint").asString();
    }

    /** The fingerprint of the certificate on a new, verified connection that has served a request. */
    String served(LabCa ca, String host, KeyManager... clientKeys) throws Exception {
        try (SSLSocket socket = ca.connect(address, host, clientKeys)) {
            Certificate leaf = socket.getSession().getPeerCertificates()[0];
            assertThat(RawClient.over(socket).exchange(get(host, "/")).text()).isEqualTo("hello");
            return fingerprint(leaf);
        }
    }

    /** The fingerprint of the certificate on a new HTTP/3 connection that has served a request. */
    String servedOverHttp3(String host) throws Exception {
        try (Http3Client client = connectHttp3(host)) {
            assertThat(client.get("/").body()).isEqualTo("hello");
            return fingerprint(client.serverCertificate());
        }
    }

    Http3Client connectHttp3(String host) throws IOException {
        return Http3Client.connect(new InetSocketAddress(address, 443), host, null);
    }

    private static String fingerprint(Certificate certificate) throws GeneralSecurityException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()));
    }
}
