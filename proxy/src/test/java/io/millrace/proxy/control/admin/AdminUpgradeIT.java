package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferChannel;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.admin.Admin;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.WireResponse;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The admin listener in an upgrade. */
@Tag("lab")
@Timeout(120)
@ExpectedLog("POOL_EMPTY")
@ExtendWith(CleanState.class)
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "an upgrade needs epoll")
class AdminUpgradeIT {

    private static final String READY = "GET /ready HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static final String STATUS = "GET /status HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static final String ORDER = AdminNode.postOf("/pools/app/zones/z", "{\"state\":\"draining\"}");
    private static final TransferSink NOWHERE = message -> {};

    @TempDir
    Path directory;

    private AdminNode old;
    private Inheritance inheritance;
    private Admin admin;
    private Node node;

    private static String text(String name, String bind) {
        return """
                node: { name: %s, workers: 1 }
                admin: { bind: "%s" }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: app } ]
                pools: [ { name: app, zones: [ { name: z, endpoints: [ "127.0.0.1:9" ] } ] } ]
                """.formatted(name, bind);
    }

    private void begin(String before, String after) throws Exception {
        old = AdminNode.start(directory, text("before", before));
        Path path = directory.resolve("socket");
        try (ServerSocketChannel server =
                        ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(path));
                TransferChannel sending = TransferChannel.connect(path);
                TransferChannel receiving = new TransferChannel(server.accept())) {
            List<TransferMessage> offered = new ArrayList<>();
            old.admin().offer(message -> {
                sending.send(message);
                offered.add(receiving.receive());
            });
            inheritance = Inheritance.of(offered);
        }
        ConfigReader.Valid read = (ConfigReader.Valid) ConfigReader.read("lb.yaml", text("after", after));
        admin = Admin.open(read.config(), inheritance);
        node = Node.start(read.config());
        admin.begin(node, directory.resolve("lb.yaml"), read);
    }

    @AfterEach
    void stop() {
        old.close();
        node.stop(Duration.ZERO);
        admin.close();
        inheritance.discard();
    }

    @Test
    void requestsWaitInTheKernelAndKeepAliveClientsGetALastResponse() throws Exception {
        begin("127.0.0.1:0", "127.0.0.1:0");
        InetSocketAddress address = old.admin().address();
        try (RawClient poller = old.connect();
                RawClient ordering = old.connect();
                RawClient following = old.connect()) {
            following
                    .send("GET /events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n")
                    .readExactly(1);
            assertThat(old.exchange(STATUS).text()).contains("\"before\"");
            old.admin().pause(NOWHERE);
            ordering.send(ORDER);
            try (RawClient waiting = RawClient.connect(address).send(STATUS)) {
                assertThat(waiting.silentFor(50)).isTrue();
                inheritance.serve();
                old.admin().release(NOWHERE);
                assertThat(waiting.response().text()).contains("\"after\"");
            }
            old.node().stop(Duration.ZERO);

            WireResponse last = poller.exchange(READY);
            assertThat(last.status()).isEqualTo(200);
            assertThat(last.closes()).isTrue();
            assertThat(ordering.response().status()).isEqualTo(307);
            ByteArrayOutputStream events = new ByteArrayOutputStream();
            following.drainTo(events);
            assertThat(events.toString(StandardCharsets.UTF_8)).contains(EventClients.UPGRADED);
        }
        try (RawClient again = RawClient.connect(address)) {
            assertThat(again.exchange(ORDER).status()).isEqualTo(200);
        }
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1", "127.0.0.2"})
    void afterAFailureTheOldProcessRunsWhatHasWaited(String next) throws Exception {
        int port = ReservedPort.next();
        begin("127.0.0.1:" + port, next + ":" + port);
        try (RawClient ordering = old.connect()) {
            assertThat(old.exchange(READY).status()).isEqualTo(200);
            old.admin().pause(NOWHERE);
            try (RawClient waiting = old.connect().send(READY)) {
                assertThat(ordering.send(ORDER).silentFor(50)).isTrue();
                admin.close();
                inheritance.discard();
                old.admin().resume();
                assertThat(ordering.response().status()).isEqualTo(200);
                assertThat(waiting.response().closes()).isFalse();
            }
        }
    }
}
