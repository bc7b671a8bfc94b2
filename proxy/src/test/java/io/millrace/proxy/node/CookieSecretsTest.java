package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.session.Secrets;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.tls.keys.Loading;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CookieSecretsTest {
    private final Loading loading = new Loading();

    @TempDir
    private Path directory;

    @Test
    void theFileOfTheNodeServesEveryCookieWithoutItsOwn() throws IOException {
        Map<String, Secrets> secrets = load("n".repeat(32));

        assertThat(secrets).containsOnlyKeys("default", "same", "own");
        assertThat(secrets.get("default").first())
                .isEqualTo(secrets.get("same").first())
                .isNotEqualTo(secrets.get("own").first());
    }

    @Test
    void aShortSecretIsAProblemOfTheKeyOfTheNode() throws IOException {
        load("short");

        assertThat(loading.problems().toString()).contains("node.cookie-secret-file");
    }

    private Map<String, Secrets> load(String secret) throws IOException {
        Files.writeString(directory.resolve("node"), secret);
        Files.writeString(directory.resolve("own"), "o".repeat(32));
        Path file = Files.writeString(directory.resolve("millrace.yaml"), """
                node: { cookie-secret-file: node }
                cluster: { bind: "127.0.0.1:7946" }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: plain } ]
                pools:
                  - { name: plain, endpoints: "127.0.0.1:9" }
                  - { name: default, endpoints: "127.0.0.1:9", affinity: { cookie: A } }
                  - { name: same, endpoints: "127.0.0.1:9", affinity: { cookie: { name: B, secret-file: node } } }
                  - { name: own, endpoints: "127.0.0.1:9", affinity: { cookie: { name: C, secret-file: own } } }
                """);
        return CookieSecrets.load(((ConfigReader.Valid) ConfigReader.readFile(file)).config(), loading);
    }
}
