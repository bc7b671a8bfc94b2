package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tunnel.WebSocketEcho;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A WebSocket of Chromium, which opens it on the HTTP/2 connection that its page came over, since the node offers that. */
@Tag("lab")
@Timeout(180)
@ExtendWith(CleanState.class)
final class BrowserWebSocketIT {
    /** Sends a text that is larger than all windows, and closes when that is back. */
    private static final String TALK = """
        window.heard = [];
        const large = 'millrace '.repeat(200000);
        const socket = new WebSocket('wss://' + location.host + '/chat');
        socket.onopen = () => socket.send(large);
        socket.onmessage = message => { heard.push(message.data === large); socket.close(4002, 'done'); };
        socket.onclose = end => heard.push(end.code);
        """;

    @TempDir
    private Path folder;

    private String config(String pages, String echo) {
        Certificates.PemFiles server = Certificates.write(folder, "server", Certificates.ecdsa("localhost"));
        return """
            listeners:
              - name: web
                bind: "127.0.0.1:0"
                protocol: https
                tls: { certificates: [ { certificate: "%s", key: "%s" } ] }
                access-log: { to: "%s", format: "%%{target} %%{protocol} %%{ended}" }
                routes: [ { match: { path: /chat }, pool: echo }, { pool: pages } ]
            pools:
              - { name: pages, zones: [ { name: a, endpoints: [ "%s" ] } ] }
              - { name: echo, zones: [ { name: a, endpoints: [ "%s" ] } ] }
            """.formatted(server.chain(), server.key(), log(), pages, echo);
    }

    private Path log() {
        return folder.resolve("access.log");
    }

    @Test
    void aWebSocketOfABrowserRunsWithinItsHttp2Connection() throws Exception {
        try (RecordingBackend pages = RecordingBackend.start(BackendScript.ok("a page"));
                WebSocketEcho echo = new WebSocketEcho();
                TestNode node = TestNode.start(config(pages.address(), echo.address()));
                Browser browser = Browser.start()) {
            browser.open("https://localhost:" + node.web().getPort() + "/");
            browser.run(TALK);
            browser.await("heard.length === 2");
            assertThat(browser.run("return heard").toString()).isEqualTo("[true,4002]");
        }
        assertThat(Files.readAllLines(log())).contains("/ HTTP/2.0 --", "/chat HTTP/2.0 --");
    }
}
