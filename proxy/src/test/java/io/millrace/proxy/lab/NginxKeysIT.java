package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A real nginx as a backend, with keys that BoringSSL does not accept. */
@NullMarked
@Tag("lab")
@ExtendWith(CleanState.class)
class NginxKeysIT {

    @ParameterizedTest
    @CsvSource({
        "ec -pkeyopt ec_paramgen_curve:P-521, TLSv1.3",
        "ec -pkeyopt ec_paramgen_curve:P-521, TLSv1.2",
        "ed25519, TLSv1.3",
        "ed25519, TLSv1.2",
        "rsa-pss, TLSv1.3"
    })
    void servesWithDefaultSettings(String key, String version, @TempDir Path directory) throws Exception {
        Path pem = directory.resolve("site.pem");
        Path secret = directory.resolve("site.key");
        Shell.HOST.run(
                "openssl req -x509 -newkey %s -nodes -subj /CN=a -addext subjectAltName=IP:127.0.0.1".formatted(key)
                        + " -out " + pem + " -keyout " + secret);
        String address = "127.0.0.1:" + FreePorts.next();
        String tls = "listen %s ssl; ssl_protocols %s; ssl_certificate %s; ssl_certificate_key %s;"
                .formatted(address, version, pem, secret);
        try (Nginx nginx = new Nginx("a", directory, tls)) {
            nginx.put("x", new byte[1]);
            for (String line : List.of("upstream-protocol: h1", "health-check: { type: https, path: /x }")) {
                try (TestNode node =
                        TestNode.start(Setup.http(List.of(), List.of("tls: { ca: " + pem + " }", line), address))) {
                    assertThat(node.exchange("GET /x HTTP/1.1\r\nHost: a\r\n\r\n")
                                    .status())
                            .isEqualTo(200);
                }
            }
        }
    }
}
