package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What curl gets from nginx over HTTP/2, in clear text and over TLS, and with a certificate of its own. */
@Tag("lab")
@Timeout(60)
@ExtendWith(CleanState.class)
final class CurlHttp2IT {
    private static final byte[] NOISE = Noise.of(5, 4 << 20);

    @TempDir
    private static Path folder;

    @AutoClose
    private static SecureNode node;

    @AutoClose
    private static Nginx nginx;

    @BeforeAll
    static void start() throws Exception {
        nginx = new Nginx("a", Files.createDirectory(folder.resolve("a")));
        nginx.put("noise.bin", NOISE);
        node = SecureNode.start(folder, nginx.address());
    }

    private static ClientRun curl(byte[] input, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(Programs.curl(), "-q", "-sS", "--noproxy", "*"));
        command.addAll(List.of("--cacert", node.authority().toString()));
        command.addAll(List.of(arguments));
        return ClientRun.of(input, command.toArray(String[]::new));
    }

    private static ClientRun succeeded(byte[] input, String... arguments) throws Exception {
        ClientRun run = curl(input, arguments);
        assertThat(run.exit()).as(run.toString()).isZero();
        return run;
    }

    private static String option(String listener) {
        return listener.equals("clear") ? "--http2-prior-knowledge" : "--http2";
    }

    private static String url(String listener, String path) {
        return (listener.equals("clear") ? "http" : "https") + "://localhost:" + node.port(listener) + path;
    }

    @ParameterizedTest
    @ValueSource(strings = {"clear", "secure"})
    void aLargeFileComesWhole(String listener) throws Exception {
        ClientRun run = succeeded(new byte[0], option(listener), url(listener, "/noise.bin"));
        assertThat(run.output()).isEqualTo(NOISE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"clear", "secure"})
    void aLargeFileIsUploadedWithItsLengthAndWithout(String listener) throws Exception {
        Path file = Files.write(folder.resolve("upload"), NOISE);
        for (String source : List.of(file.toString(), "-")) {
            String name = listener + (source.equals("-") ? "-stdin" : "-file");
            ClientRun run = succeeded(
                    source.equals("-") ? NOISE : new byte[0],
                    option(listener),
                    "-T",
                    source,
                    "-w",
                    "%{http_version} %{http_code}",
                    url(listener, "/store/" + name));
            assertThat(run.text()).isEqualTo("2 201");
            assertThat(nginx.stored(name)).hasBinaryContent(NOISE);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"clear", "secure"})
    void aHeadRequestShowsTheFieldsOfAGet(String listener) throws Exception {
        ClientRun run = succeeded(new byte[0], option(listener), "-I", url(listener, "/noise.bin"));
        assertThat(run.text()).startsWith("HTTP/2 200").contains("content-length: " + NOISE.length + "\r\n");
    }

    /** Over TLS only: in clear text this curl breaks off all but one of parallel transfers by itself, against nginx as well. */
    @Test
    void manyUrlsShareOneConnection() throws Exception {
        ClientRun run = succeeded(
                new byte[0],
                option("secure"),
                "--parallel",
                "--parallel-max",
                "20",
                "-o",
                "/dev/null",
                "-w",
                "%{http_version} %{http_code} %{num_connects};",
                url("secure", "/noise.bin?[1-20]"));
        assertThat(run.text().replace(" 0;", ";").replace(" 1;", ";")).isEqualTo("2 200;".repeat(20));
        assertThat(run.text().split(" 1;", -1)).as(run.text()).hasSize(2);
    }

    @Test
    void theCertificateThatCurlShowsIsToldToTheBackend() throws Exception {
        X509Bundle clients = Certificates.newAuthority("Clients");
        Certificates.PemFiles anna = Certificates.write(folder, "anna", Certificates.client(clients, "CN=anna"));
        Certificates.PemFiles server = Certificates.write(folder, "partners", Certificates.ecdsa("localhost"));
        Path trusted = Certificates.writeAuthority(folder, "clients", clients);
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.http(
                        request -> Answers.ok(String.join(",", request.fields().all("x-ssl-client-dn")))));
                LabNode partners =
                        LabNode.start("""
                        node: { name: lab, workers: 2 }
                        listeners:
                          - name: web
                            bind: "127.0.0.1:0"
                            protocol: https
                            tls:
                              certificates: [ { certificate: "CHAIN", key: "KEY" } ]
                              client-auth: { mode: required, ca: "CLIENTS" }
                            pool: web
                        pools:
                          - { name: web, zones: [ { name: a, endpoints: [ "ENDPOINT" ] } ] }
                        """.replace("CHAIN", server.chain().toString())
                                .replace("KEY", server.key().toString())
                                .replace("CLIENTS", trusted.toString())
                                .replace("ENDPOINT", backend.address()))) {
            String url = "https://localhost:" + partners.web().getPort() + "/";
            for (String version : List.of("--http1.1", "--http2")) {
                ClientRun with = succeeded(
                        new byte[0],
                        version,
                        "--cert",
                        anna.chain().toString(),
                        "--key",
                        anna.key().toString(),
                        "-H",
                        "X-SSL-Client-DN: CN=forged",
                        url);
                assertThat(with.text()).isEqualTo("CN=anna");
                assertThat(curl(new byte[0], version, url).exit()).isNotZero();
            }
            assertThat(backend.connections())
                    .allSatisfy(each -> assertThat(each.received()).doesNotContain("forged"));
        }
    }
}
