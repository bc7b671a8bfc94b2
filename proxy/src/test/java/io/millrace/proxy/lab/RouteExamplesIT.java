package io.millrace.proxy.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The examples of routes between curl and nginx. Only their addresses are changed. */
@Tag("manual")
final class RouteExamplesIT {

    private static final Path EXAMPLES = Path.of("..", "examples");
    private static final String TEXT = "The same words again and again. ".repeat(100);
    private static final String LOCATIONS = """
            location /echo { return 200 "$request_uri ip=$http_x_real_ip internal=$http_x_internal_user"; }
            location = /login { return 204; }
            location = /plain { gzip off; }
            """;

    @TempDir
    private Path directory;

    @AutoClose
    private Nginx first;

    @AutoClose
    private Nginx second;

    private final List<Node> nodes = new ArrayList<>();

    /** The one that curl uses. */
    private Node node;

    private String version = "--http1.1";

    @BeforeEach
    void prepare() throws Exception {
        first = backend("first");
        second = backend("second");
        Path certificates = Files.createDirectory(directory.resolve("certs"));
        Certificates.write(certificates, "www-ecdsa", Certificates.ecdsa("www.example.com", "example.com"));
        Files.writeString(directory.resolve("ca.pem"), Certificates.authority().getCertificatePEM());
        ClientRun copy = ClientRun.of("cp", "-r", EXAMPLES + "/site", EXAMPLES + "/errors", directory.toString());
        assertThat(copy.exit()).as(copy.toString()).isZero();
    }

    private Nginx backend(String name) throws IOException {
        Nginx nginx = new Nginx(name, Files.createDirectory(directory.resolve(name)), LOCATIONS);
        nginx.put("healthz", new byte[0]);
        nginx.put("name", (name + "\n").getBytes(US_ASCII));
        nginx.put("plain", TEXT.getBytes(US_ASCII));
        return nginx;
    }

    private void start(String example) throws Exception {
        node = start(example, "one", "");
    }

    private Node start(String example, String name, String moreKeys) throws Exception {
        String text = Files.readString(EXAMPLES.resolve(example))
                .replaceAll("bind: \":[0-9]+\"", "bind: 127.0.0.1:0")
                .replace("10.0.0.1:8080, 10.0.0.2:8080", first.address())
                .replaceAll("10.0.0.[34]:8080", second.address())
                .replace("https://id.example.com/jwks.json", "http://" + first.address() + "/jwks.json");
        Path file = Files.writeString(
                directory.resolve(example),
                text + moreKeys + "node: { name: " + name + ", workers: 2, transport: " + TestTransport.name()
                        + " }\n");
        ConfigReader.Result result = ConfigReader.readFile(file);
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        Node started = Node.start(((ConfigReader.Valid) result).config());
        nodes.add(started);
        return started;
    }

    @AfterEach
    void stop() {
        nodes.forEach(started -> started.stop(Duration.ZERO));
    }

    /** Runs curl with every connection directed to {@code listener}, and returns its output. */
    private String curl(String listener, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(Programs.curl(), "-q", "-sS", "--noproxy", "*", version));
        command.addAll(List.of("--cacert", directory.resolve("ca.pem").toString()));
        command.addAll(List.of(
                "--connect-to", "::127.0.0.1:" + node.addresses(listener).get(0).getPort()));
        command.addAll(List.of(arguments));
        ClientRun run = ClientRun.of(command.toArray(String[]::new));
        assertThat(run.exit()).as(run.toString()).isZero();
        return run.text();
    }

    /** Returns the status and, behind a space, the target of a redirect. */
    private String status(String listener, String... arguments) throws Exception {
        List<String> all = new ArrayList<>(List.of("-o", "/dev/null", "-w", "%{http_code} %{redirect_url}"));
        all.addAll(List.of(arguments));
        return curl(listener, all.toArray(String[]::new)).strip();
    }

    private String upload(int bytes) throws IOException {
        return Files.write(directory.resolve("upload"), new byte[bytes]).toString();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--http1.1", "--http2"})
    void httpsSite(String httpVersion) throws Exception {
        version = httpVersion;
        start("https-site.yaml");
        String site = "https://www.example.com";
        Path challenges = Files.createDirectories(directory.resolve("site/.well-known/acme-challenge"));
        Files.writeString(challenges.resolve("token"), "proof");

        assertThat(curl("plain", "http://www.example.com/.well-known/acme-challenge/token"))
                .isEqualTo("proof");
        assertThat(status("plain", "http://www.example.com/a?b=%20")).isEqualTo("308 " + site + "/a?b=%20");
        assertThat(status("web", "https://example.com/a")).isEqualTo("301 " + site + "/a");
        assertThat(curl("web", "-i", "-H", "X-Real-IP: 192.0.2.1", site + "/echo"))
                .contains("ip=127.0.0.1")
                .containsIgnoringCase("x-content-type-options: nosniff")
                .containsIgnoringCase("x-frame-options: SAMEORIGIN")
                .containsIgnoringCase("strict-transport-security: max-age=31536000")
                .doesNotContainIgnoringCase("server: nginx");
        assertThat(curl("web", "-i", "--compressed", site + "/plain"))
                .containsIgnoringCase("content-encoding: zstd")
                .endsWith(TEXT);
        assertThat(curl("web", "-i", "--compressed", site + "/assets/style.css"))
                .containsIgnoringCase("content-encoding: zstd")
                .containsIgnoringCase("cache-control: public")
                .endsWith(Files.readString(EXAMPLES.resolve("site/assets/style.css")));
        assertThat(curl("web", "-i", site + "/assets/missing.css"))
                .contains(" 404")
                .doesNotContainIgnoringCase("cache-control: public");
        assertThat(curl("web", "-r", "3-8", site + "/assets/style.css")).isEqualTo("Served");
        assertThat(status("web", "-T", upload(11 << 20), site + "/store/large")).isEqualTo("413");

        first.stop();
        assertThat(curl("web", site + "/")).isEqualTo(Files.readString(EXAMPLES.resolve("errors/unavailable.html")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--http1.1", "--http2"})
    void apiGateway(String httpVersion) throws Exception {
        version = httpVersion;
        OpensslIssuer issuer = new OpensslIssuer(directory.resolve("issuer.key"));
        first.put("jwks.json", issuer.jwks());
        start("api-gateway.yaml");
        String api = "https://www.example.com";
        String alice = issuer.authorization("alice", "users", Duration.ofHours(1));

        assertThat(curl("api", api + "/ping")).isEqualTo("pong");
        assertThat(curl("api", "-i", "-H", alice, "-H", "X-Internal-User: root", api + "/v1/users/echo/a%2Fb?full=1"))
                .containsIgnoringCase("cache-control: no-store")
                .endsWith("\n/echo/a%2Fb?full=1 ip= internal=alice");
        assertThat(curl("api", "-i", api + "/v1/users/echo"))
                .contains(" 401")
                .containsIgnoringCase("www-authenticate: Bearer");
        String forged =
                new OpensslIssuer(directory.resolve("other.key")).authorization("alice", "users", Duration.ofHours(1));
        for (String invalid : List.of(forged, issuer.authorization("alice", "users", Duration.ofHours(-1)))) {
            assertThat(curl("api", "-i", "-H", invalid, api + "/v1/users/echo")).contains(" 401", "invalid_token");
        }
        assertThat(curl(
                        "api",
                        "-i",
                        "-H",
                        issuer.authorization("alice", "reports", Duration.ofHours(1)),
                        api + "/v1/users/echo"))
                .contains(" 403", "insufficient_scope");
        assertThat(curl("api", "-Z", "--no-progress-meter", api + "/v1/reports/name?[1-20]"))
                .isEqualTo("second\n".repeat(20));
        assertThat(status("api", "-H", alice, "-T", upload(2 << 20), api + "/v1/users/store/large"))
                .isEqualTo("413");
        assertThat(status("api", api + "/admin")).isEqualTo("403");
        assertThat(status("api", api + "/v1/login")).isEqualTo("404");
        assertThat(curl("api", "-i", "-d", "", api + "/v1/login?[1-10]"))
                .containsSubsequence(" 204", " 429")
                .containsIgnoringCase("retry-after:")
                .contains("\"too many requests\"");
    }

    @Test
    void apiGatewayInACluster() throws Exception {
        OpensslIssuer issuer = new OpensslIssuer(directory.resolve("issuer.key"));
        first.put("jwks.json", issuer.jwks());
        List<String> peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        for (String peer : peers) {
            node = start(
                    "api-gateway.yaml",
                    "lb-" + nodes.size(),
                    "cluster: { bind: " + peer + ", peers: " + peers + " }\n");
        }
        String api = "https://www.example.com";
        String alice = issuer.authorization("alice", "users", Duration.ofHours(1));

        assertThat(curl("api", "-i", "-d", "", api + "/v1/login?[1-5]")).doesNotContain(" 429");
        // The burst, and then two seconds of the rate. On a busy machine, serial requests stay below the rate.
        List<String> responses = new ArrayList<>();
        while (Collections.frequency(responses, "first") < 400) {
            responses.addAll(
                    curl("api", "--parallel", "--no-progress-meter", "-H", alice, api + "/v1/users/name?[1-1000]")
                            .lines()
                            .toList());
            assertThat(responses).allMatch(line -> line.equals("first") || line.contains("too many requests"));
        }
        assertThat(responses).anyMatch(line -> line.contains("too many requests"));
        assertThat(curl("api", "-H", issuer.authorization("bob", "users", Duration.ofHours(1)), api + "/v1/users/name"))
                .isEqualTo("first\n");
        Await.until(
                "a copy has the status of its original",
                () -> node.meters()
                                .get("millrace.policy.actions")
                                .tags("route", "users", "outcome", "same")
                                .functionCounter()
                                .count()
                        > 0);

        node = nodes.get(0);
        assertThat(curl("api", "-i", "-d", "", api + "/v1/login?[1-5]"))
                .as("the other node has counted five logins")
                .contains(" 429");
    }

    @Test
    void canary() throws Exception {
        start("canary.yaml");

        assertThat(curl("web", "-H", "X-Canary: always", "http://shop/name?[1-20]"))
                .isEqualTo("second\n".repeat(20));
        List<String> served = curl("web", "http://shop/name?[1-1000]").lines().toList();
        assertThat(served).hasSize(1000).containsOnly("first", "second");
        assertThat(served).filteredOn("second"::equals).hasSizeBetween(10, 110);
    }
}
