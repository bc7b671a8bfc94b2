package io.millrace.proxy.behaviour;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The clients of an address that a listener gives up must not get the routes that are meant for its other addresses. */
@ExtendWith(CleanState.class)
class LostAddressIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String GUARDED = "respond: { status: 403 }";
    private static final String OPEN = "respond: { status: 200 }";

    enum Change {
        MOVED,
        GIVEN_TO_ANOTHER_LISTENER,
        REMOVED_AND_ADDED_ELSEWHERE
    }

    private final CountDownLatch reloaded = new CountDownLatch(1);
    private int outside;
    private int inside;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        outside = ReservedPort.next();
        inside = ReservedPort.next();
        backend = RecordingBackend.start(connection -> {
            connection.requestOrNull();
            connection.send("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\no");
            Await.passed(reloaded);
            connection.send("k");
            connection.ending();
        });
    }

    @ParameterizedTest
    @EnumSource
    void aRequestBehindALongResponseGetsTheOldRoutes(Change change) throws Exception {
        String routes = "routes: [ { match: { path: /long }, pool: app }, { " + GUARDED + " } ]";
        node = TestNode.start(file(listener("web", routes, outside)));
        try (RawClient client = connect(outside)) {
            client.send("GET /long HTTP/1.1\r\nHost: a\r\n\r\n").reader().responseHead();
            client.send(GET);

            apply(change);
            reloaded.countDown();

            assertThat(client.readExactly(2)).asString(US_ASCII).isEqualTo("ok");
            WireResponse last = client.response();
            assertThat(last.status()).isEqualTo(403);
            assertThat(last.closes()).isTrue();
        }
        try (RawClient client = connect(inside)) {
            assertThat(client.exchange(GET).status()).isEqualTo(200);
        }
    }

    private void apply(Change change) throws Exception {
        String moved = listener("web", OPEN, inside);
        String other = listener("other", GUARDED, outside);
        if (change == Change.REMOVED_AND_ADDED_ELSEWHERE) {
            node.reload(file(other));
        }
        node.reload(change == Change.GIVEN_TO_ANOTHER_LISTENER ? file(moved, other) : file(moved));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "connection-limit: { max: 9 }, "})
    void onlyTheConnectionsOfThatAddressClose(String limit) throws Exception {
        node = TestNode.start(file(listener("web", limit + GUARDED, outside, inside)));
        try (RawClient lost = connect(outside);
                RawClient kept = connect(inside)) {
            assertThat(lost.exchange(GET).status()).isEqualTo(403);
            assertThat(kept.exchange(GET).status()).isEqualTo(403);

            node.reload(file(listener("web", limit + OPEN, inside)));

            assertThat(lost.ending()).isEqualTo(Ending.FIN);
            assertServedAndKept(kept);
        }
    }

    @Test
    void aFailedReloadLeavesTheAddressWithItsListener() throws Exception {
        node = TestNode.start(file(listener("web", GUARDED, outside)));
        try (RawClient client = connect(outside);
                ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(client.exchange(GET).status()).isEqualTo(403);
            // The DNS server is prepared after the listeners.
            String dns = "gtm: { bind: '127.0.0.1:%d', domains: [ { name: a.test, name-servers: [ ns.b.test ] } ] }\n"
                    .formatted(taken.getLocalPort());
            assertThatThrownBy(() -> node.reload(file(listener("web", OPEN, inside)) + dns))
                    .hasMessageContaining("gtm: ");

            node.reload(file(listener("web", OPEN, outside)));

            assertServedAndKept(client);
        }
    }

    @Test
    void anAddressThatReturnsFollowsReloadsAgain() throws Exception {
        node = TestNode.start(file(listener("web", GUARDED, outside)));
        apply(Change.GIVEN_TO_ANOTHER_LISTENER);
        node.reload(file(listener("web", GUARDED, outside)));
        try (RawClient client = connect(outside)) {
            assertThat(client.exchange(GET).status()).isEqualTo(403);

            node.reload(file(listener("web", OPEN, outside)));

            assertServedAndKept(client);
        }
    }

    private static void assertServedAndKept(RawClient client) throws IOException {
        WireResponse response = client.exchange(GET);
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.closes()).isFalse();
    }

    private static RawClient connect(int port) throws IOException {
        return RawClient.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    private static String listener(String name, String keys, int... ports) {
        String binds = Arrays.stream(ports)
                .mapToObj(port -> "'127.0.0.1:" + port + "'")
                .collect(Collectors.joining(", "));
        return "{ name: %s, bind: [ %s ], protocol: http, %s }".formatted(name, binds, keys);
    }

    private String file(String... listeners) {
        return "listeners: [ %s ]\npools: [ { name: app, endpoints: [ '%s' ] } ]\n"
                .formatted(String.join(", ", listeners), backend.address());
    }
}
