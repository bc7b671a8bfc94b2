package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.feature.kubernetes.FakeApi;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A process with 10,000 sites, each with a certificate, five routes and a pool. */
@Timeout(900)
final class ManySitesIT {
    private static final int SITES = Integer.getInteger("millrace.test.sites", 10_000);
    private static final String[] PATHS = {"/api/", "/admin/", "/images/", "/static/", "/"};

    /** The Gateway API allows 64 certificates on a listener, and 64 listeners in a Gateway. */
    private static final int PER_LISTENER = 64;

    private static final int PER_GATEWAY = 64 * PER_LISTENER;
    private static final Path LAUNCHER = Path.of("../bin/millrace").toAbsolutePath();
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    @TempDir
    private static Path certificates;

    @TempDir
    private Path directory;

    @AutoClose
    private final RecordingBackend backend =
            RecordingBackend.start(BackendScript.http(request -> Answers.ok("served")));

    @AutoClose
    private final FakeApi api = new FakeApi();

    private final int port = FreePorts.next();
    private final String admin = "127.0.0.1:" + FreePorts.next();
    private final List<ProcessHandle> processes = new ArrayList<>();

    ManySitesIT() throws IOException {}

    @BeforeAll
    static void issueCertificates() throws Exception {
        KeyPair keys = Certificates.ecdsa("keys.test").getKeyPair();
        for (int site = 0; site < SITES; site++) {
            X509Bundle bundle = Certificates.serverBuilder(Algorithm.ecp256, host(site))
                    .keyPair(keys)
                    .buildIssuedBy(Certificates.authority());
            Certificates.write(certificates, "s" + site, bundle);
        }
    }

    @AfterEach
    void stop() {
        for (ProcessHandle process : processes) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
            Poll.until(() -> "the node ends", () -> !process.isAlive());
        }
    }

    @Test
    @Tag("config")
    void fromOneFile() throws Exception {
        String file = listener() + sites(0, SITES);
        Path wrongKey = Certificates.write(directory, "wrong", Certificates.ecdsa("wrong.test"))
                .key();
        Path broken = Files.writeString(
                directory.resolve("broken.yaml"),
                file.replace(pem(SITES - 1, "key").toString(), wrongKey.toString()));
        Shell.Result check = shell("1g").attempt("\"$1\" check \"$2\"", LAUNCHER, broken);
        assertThat(check.exit()).isNotZero();
        assertThat(check.output()).containsOnlyOnce("wrong.key is not that of the certificate");

        operate(file, "1g", site -> port);
    }

    @Test
    @Tag("config")
    void fromAFileForEachSite() throws Exception {
        for (int site = 0; site < SITES; site++) {
            Files.writeString(directory.resolve(site + ".site"), "listeners:\n- name: web\n" + sites(site, site + 1));
        }
        operate("include: '*.site'\n" + listener(), "1g", site -> port);
    }

    @Test
    @Tag("kubernetes")
    void fromIngresses() throws Exception {
        api.apply(Manifests.INGRESS_CLASS);
        createObjects(site -> Manifests.ingress("s" + site, host(site), PATHS));
        String plain = "- { name: plain, bind: '127.0.0.1:%d', protocol: http }\n".formatted(FreePorts.next());
        operate(listener() + plain + controller("web, plain"), "6g", site -> port);
    }

    @Test
    @Tag("kubernetes")
    void fromTheGatewayApi() throws Exception {
        List<Integer> ports = new ArrayList<>();
        for (int first = 0; first < SITES; first += PER_GATEWAY) {
            int own = first == 0 ? port : FreePorts.next();
            List<String> listeners = new ArrayList<>();
            for (int site = first; site < Math.min(SITES, first + PER_GATEWAY); site += PER_LISTENER) {
                listeners.add(
                        "{ name: l%d, port: %d, protocol: HTTPS, hostname: '*.g%d.test', tls: { certificateRefs: [ %s ] } }"
                                .formatted(
                                        site,
                                        own,
                                        site / PER_LISTENER,
                                        each(
                                                site,
                                                Math.min(SITES, site + PER_LISTENER),
                                                "{ name: s%d }, "::formatted)));
            }
            api.apply(Manifests.CLASS, Manifests.gateway("edge" + ports.size(), String.join(", ", listeners)));
            ports.add(own);
        }
        createObjects(site -> Manifests.httpRoute(
                        "s" + site,
                        host(site),
                        forPaths("{ matches: [ { path: { type: PathPrefix, value: PATH } } ], backendRefs: [ { name: s"
                                + site + ", port: 80 } ] }, "))
                .replace("edge", "edge" + site / PER_GATEWAY));
        operate(listener() + controller("web"), "3g", site -> ports.get(site / PER_GATEWAY));
    }

    /** Starts, reloads, scrapes and upgrades a node, and then rolls the reload back. */
    private void operate(String text, String heap, IntUnaryOperator portOfSite) throws Exception {
        String whole = "node: { workers: 1, shutdown-grace: 1s }\nadmin: { bind: '" + admin + "' }\n" + text;
        Path file = Files.writeString(directory.resolve("millrace.yaml"), whole);
        Shell shell = shell(heap);
        try (ChildProcess node = shell.start("exec \"$1\" run \"$2\"", LAUNCHER, file)) {
            processes.add(ProcessHandle.of(node.pid()).orElseThrow());
            JsonApi http = new JsonApi("http://" + admin, null);
            Await.until(
                    PATIENCE, () -> "the start: " + node.lines(), () -> node.count("admin on") > 0 || !node.alive());
            http.awaitOk("/ready", node);
            assertThat(node.count("endpoints by zone")).isLessThanOrEqualTo(1000);
            requireServed(portOfSite);

            Files.writeString(file, whole.replace("grace: 1s", "grace: 2s").replaceFirst("/images/", "/pictures/"));
            ctl("reload");
            requireServed(portOfSite);
            assertThat(ctl("status").lines().filter(line -> line.contains(" 1 of 1 ")))
                    .hasSize(SITES);
            assertThat(shell.run(
                            "curl -qfsS --noproxy '*' \"$1/metrics\" | grep -c '^millrace_endpoint_in_flight'", admin))
                    .isEqualTo(String.valueOf(SITES));

            String output = shell.run("exec \"$1\" upgrade --timeout 5m \"$2\"", LAUNCHER, file);
            processes.add(ProcessHandle.of(UpgradeOutput.successorOf(node.pid(), output))
                    .orElseThrow());
            requireServed(portOfSite);
            ctl("rollback");
            requireServed(portOfSite);
        }
    }

    private static void requireServed(IntUnaryOperator portOfSite) throws IOException {
        for (int site = SITES - 1; site >= 0; site -= 101) {
            var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), portOfSite.applyAsInt(site));
            try (SSLSocket socket = TlsClients.connect(address, host(site))) {
                String request = "GET " + PATHS[site % PATHS.length] + " HTTP/1.1\r\nHost: " + host(site)
                        + "\r\nConnection: close\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                assertThat(socket.getSession().getPeerPrincipal()).hasToString("CN=" + host(site));
                assertThat(socket.getInputStream())
                        .asString(StandardCharsets.US_ASCII)
                        .endsWith("\r\n\r\nserved");
            }
        }
    }

    private String ctl(String command) throws IOException, InterruptedException {
        return shell("256m").run("\"$1\" ctl --address \"http://$2\" \"$3\"", LAUNCHER, admin, command);
    }

    private Shell shell(String heap) {
        return Shell.HOST.through(
                "env",
                "MILLRACE_JAVA=" + System.getProperty("java.home"),
                "MILLRACE_RUNTIME_DIR=" + directory.resolve("run"),
                "MILLRACE_JVM_OPTS=-Xmx" + heap + " " + MillraceProgram.QUICK_START);
    }

    private void createObjects(IntFunction<String> routes) throws IOException {
        int backendPort = Integer.parseInt(backend.address().replaceFirst(".*:", ""));
        for (int site = 0; site < SITES; site++) {
            String name = "s" + site;
            String data = "data: { tls.crt: '%s', tls.key: '%s' }"
                    .formatted(
                            Manifests.base64(Files.readString(pem(site, "pem"))),
                            Manifests.base64(Files.readString(pem(site, "key"))));
            api.apply(
                    Manifests.object("Secret", name, data),
                    Manifests.service(name),
                    Manifests.slice(name, backendPort),
                    routes.apply(site));
        }
    }

    private String controller(String listeners) {
        return "kubernetes: { server: '%s', ingress: { listeners: [ %s ] } }".formatted(api.url(), listeners);
    }

    private String listener() {
        return "listeners:\n- name: web\n  protocol: https\n  bind: 127.0.0.1:" + port + "\n";
    }

    /** The last keys of the listener, and the pools. */
    private String sites(int from, int to) {
        return "  tls:\n    certificates:\n"
                + each(
                        from,
                        to,
                        site -> "    - { certificate: %s, key: %s }\n".formatted(pem(site, "pem"), pem(site, "key")))
                + "  routes:\n"
                + each(
                        from,
                        to,
                        site -> forPaths(
                                "  - { match: { host: %s, path: PATH }, pool: s%d }\n".formatted(host(site), site)))
                + "pools:\n"
                + each(from, to, site -> "- { name: s%d, endpoints: [ '%s' ] }\n".formatted(site, backend.address()));
    }

    private static String each(int from, int to, IntFunction<String> text) {
        return IntStream.range(from, to).mapToObj(text).collect(Collectors.joining());
    }

    private static String forPaths(String template) {
        return Stream.of(PATHS).map(path -> template.replace("PATH", path)).collect(Collectors.joining());
    }

    private static String host(int site) {
        return "s" + site + ".g" + site / PER_LISTENER + ".test";
    }

    private static Path pem(int site, String extension) {
        return certificates.resolve("s" + site + "." + extension);
    }
}
