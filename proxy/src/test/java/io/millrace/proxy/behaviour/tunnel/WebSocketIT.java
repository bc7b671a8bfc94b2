package io.millrace.proxy.behaviour.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.tunnel.ChatClient;
import io.millrace.proxy.testing.tunnel.WebSocketEcho;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** WebSockets of the JDK's client to Netty's server through Millrace. */
@ExtendWith(CleanState.class)
class WebSocketIT {
    @AutoClose("shutdownNow")
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AutoClose
    private WebSocketEcho server;

    @AutoClose
    private TestNode node;

    private HttpClient client;

    @BeforeEach
    void start() throws Exception {
        server = new WebSocketEcho();
        node = TestNode.start(Setup.http(server.address()));
        client = HttpClient.newBuilder().executor(threads).build();
    }

    private ChatClient open() {
        return ChatClient.open(client, URI.create("ws://127.0.0.1:" + node.web().getPort() + "/chat"));
    }

    @Test
    void framesOfEveryKindAndSizePassUntouched() throws Exception {
        byte[] big = new byte[1 << 20];
        new Random(11).nextBytes(big);
        try (ChatClient chat = open()) {
            assertThat(chat.text("Grüße", true).next().text()).isEqualTo("Grüße");
            assertThat(chat.text("", true).next().text()).isEmpty();
            assertThat(chat.text("in ", false)
                            .text("three ", false)
                            .text("parts", true)
                            .next()
                            .text())
                    .isEqualTo("in three parts");
            assertThat(chat.binary(big, true).next().bytes()).isEqualTo(big);
            assertThat(chat.ping(new byte[] {1, 2, 3}).next().bytes()).containsExactly(1, 2, 3);
        }
    }

    @Test
    void theyPassOverTlsToo(@TempDir Path folder) throws Exception {
        Certificates.PemFiles files = Certificates.write(folder, "a", Certificates.ecdsa("127.0.0.1"));
        String tls = "tls: { certificates: [ { certificate: " + files.chain() + ", key: " + files.key() + " } ] }";
        node.reload(Setup.listener("secure", "https", List.of(tls))
                + Setup.pool(List.of(), Setup.zone("a", "primary", server.address())));
        HttpClient trusting = HttpClient.newBuilder()
                .executor(threads)
                .sslContext(TlsClients.context())
                .build();
        URI uri = URI.create("wss://127.0.0.1:" + node.address("secure").getPort() + "/chat");
        try (ChatClient chat = ChatClient.open(trusting, uri)) {
            assertThat(chat.text("in secret", true).next().text()).isEqualTo("in secret");
            assertThat(chat.sendClose(4000, "enough").next().code()).isEqualTo(4000);
        }
        Await.until("closed at the server", () -> server.open() == 0);
    }

    @Test
    void aCloseOfTheClientReachesTheServerAndItsAnswerComesBack() throws Exception {
        try (ChatClient chat = open()) {
            Await.until("open at the server", () -> server.open() == 1);
            ChatClient.Received answer = chat.sendClose(4000, "enough").next();
            assertThat(answer.kind()).isEqualTo("close");
            assertThat(answer.code()).isEqualTo(4000);
            assertThat(answer.text()).isEqualTo("enough");
            Await.until("closed at the server", () -> server.open() == 0);
        }
    }

    @Test
    void aCloseOfTheServerReachesTheClientWithCodeAndReason() throws Exception {
        try (ChatClient chat = open()) {
            ChatClient.Received close = chat.text(WebSocketEcho.BYE_TEXT, true).next();
            assertThat(close.kind()).isEqualTo("close");
            assertThat(close.code()).isEqualTo(WebSocketEcho.GOING);
            assertThat(close.text()).isEqualTo("as you asked");
        }
        Await.until("closed at the server", () -> server.open() == 0);
    }

    @Test
    void aClientThatVanishesIsGoneForTheServerToo() {
        open().close();
        Await.until("closed at the server", () -> server.open() == 0);
    }

    @Test
    void anIdleOneEndsAfterItsOwnIdleTime() throws Exception {
        node.reload(Setup.http(List.of(), List.of("timeouts: { tunnel-idle: 1s }"), server.address()));
        try (ChatClient chat = open()) {
            assertThat(chat.text("one", true).next().text()).isEqualTo("one");
            assertThat(chat.next().kind()).isIn("close", "error");
        }
        Await.until("closed at the server", () -> server.open() == 0);
    }

    @Test
    void reloadsLeaveItAloneAndTheEndOfItsListenerGivesItItsGrace() throws Exception {
        String without = "listeners: [ { name: other, bind: 127.0.0.1:0, protocol: tcp, pool: app } ]\n"
                + Setup.pool(List.of(), Setup.zone("a", "primary", server.address()));
        node.reload(Setup.http(List.of("timeouts: { tunnel-drain: 1s }"), List.of(), server.address()));
        try (ChatClient chat = open()) {
            for (int i = 1; i <= 5; i++) {
                node.reload(Setup.http(
                        List.of("timeouts: { tunnel-drain: 1s }", "max-connections: " + (10 + i)),
                        List.of(),
                        server.address()));
                assertThat(chat.text("reload " + i, true).next().text()).isEqualTo("reload " + i);
            }
            node.reload(without);
            assertThat(chat.text("still here", true).next().text()).isEqualTo("still here");
            assertThat(chat.next().kind()).isIn("close", "error");
        }
        Await.until("closed at the server", () -> server.open() == 0);
    }

    @Test
    void aBackendThatSpeaksHttp2ButTakesNoWebSocketsThereIsAskedOverHttp1(@TempDir Path folder) throws Exception {
        String ca = "tls: { ca: " + Certificates.writeAuthority(folder, "ca", Certificates.authority()) + " }";
        try (WebSocketEcho secured = new WebSocketEcho(Certificates.ecdsa("127.0.0.1"))) {
            node.reload(Setup.http(List.of(), List.of(ca), secured.address()));
            try (ChatClient chat = open()) {
                assertThat(node.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                                .fields()
                                .one("x-version"))
                        .isEqualTo("h2");
                assertThat(chat.text("over the other", true).next().text()).isEqualTo("over the other");
            }
            Await.until("closed at the server", () -> secured.open() == 0);
        }
    }
}
