package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.FastCgiBackend;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reloads that move a pool from HTTP to FastCGI, and back. */
@NullMarked
final class FastCgiReloadIT {

    private static final String FASTCGI = "fastcgi: \"DIR\"";
    private static final String HTTP = "buffering: on";

    @TempDir
    private Path directory;

    @BeforeEach
    void writeScript() throws IOException {
        Files.writeString(directory.resolve("index.php"), "<?php");
    }

    private String config(String keys, String endpoint) {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - { %s, pool: app }
                      - { match: { host: files }, static: "DIR" }
                pools: [ { name: app, endpoints: [ "%s" ] } ]
                """.formatted(keys, endpoint).replace("DIR", directory.toString());
    }

    private static WireResponse get(TestNode node, String host) {
        try {
            return node.exchange("GET /index.php HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String uploadDuringReload(TestNode node, String next) throws Exception {
        try (RawClient client = node.connect()) {
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n");
            assertThat(client.readExactly(25)).asString().startsWith("HTTP/1.1 100");
            node.reload(next);
            return client.exchange("x").text();
        }
    }

    @Test
    void anUploadGoesToTheServersOfItsOwnProtocol() throws Exception {
        try (RecordingBackend http = RecordingBackend.start(BackendScript.http(_ -> Answers.ok("http", "")));
                FastCgiBackend php = new FastCgiBackend(_ -> FastCgiBackend.stdout("\r\nphp") + FastCgiBackend.END);
                TestNode node = TestNode.start(1, config(HTTP, http.address()))) {
            assertThat(uploadDuringReload(node, config(FASTCGI, php.address()))).isEqualTo("http");
            assertThat(get(node, "a").text()).isEqualTo("php");
            assertThat(uploadDuringReload(node, config(HTTP, http.address()))).isEqualTo("php");
            assertThat(get(node, "a").text()).isEqualTo("http");
        }
    }

    @Test
    void theActiveConfigurationDecidesWhetherOtherRoutesHideSource() throws Exception {
        try (TestNode node = TestNode.start(1, config(HTTP, "127.0.0.1:1"))) {
            assertThat(get(node, "files").status()).isEqualTo(200);
            node.reload(config(FASTCGI, "127.0.0.1:1"));
            assertThat(get(node, "files").status()).isEqualTo(404);
            node.reload(config(HTTP, "127.0.0.1:1"));
            Await.until("the file", () -> get(node, "files").status() == 200);
        }
    }
}
