package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.UnixPeer;
import io.millrace.proxy.traffic.listener.Listener;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Clients wait at 127.0.0.1 for a listener's one slot while its name or {@code bind} changes. A response says which
 * file has served it. {@code -Dmillrace.test.seeds=N} runs more changes.
 */
@Timeout(60)
@ExtendWith(CleanState.class)
class BindChangeIT {

    private static final String LOOPBACK = "127.0.0.1";
    private static final String OTHER = "127.0.0.2";
    private static final String ANY = "0.0.0.0";

    @RegisterExtension
    final UpgradedNodes nodes = new UpgradedNodes();

    private final List<RawClient> clients = new ArrayList<>();
    private int port;
    private String keys = "";
    private int limit = 1;

    record Change(String from, String to, String name, int workers, int waiting) {
        static Change of(Random random) {
            return new Change(
                    random.nextBoolean() ? LOOPBACK : ANY,
                    List.of(LOOPBACK, OTHER, ANY).get(random.nextInt(3)),
                    random.nextBoolean() ? "web" : "renamed",
                    1 + random.nextInt(3),
                    1 + random.nextInt(8));
        }

        boolean covered() {
            return !to.equals(OTHER);
        }
    }

    static Stream<Change> changes() {
        return Stream.concat(
                Stream.of(
                        new Change(LOOPBACK, ANY, "web", 2, 4),
                        new Change(ANY, LOOPBACK, "renamed", 1, 4),
                        new Change(LOOPBACK, LOOPBACK, "web", 2, 4),
                        new Change(LOOPBACK, OTHER, "web", 1, 4),
                        new Change(ANY, OTHER, "web", 2, 6)),
                IntStream.range(0, Integer.getInteger("millrace.test.seeds", 2))
                        .mapToObj(seed -> Change.of(new Random(0x9E3779B97F4A7C15L * (seed + 1)))));
    }

    @BeforeEach
    void reservePort() throws IOException {
        port = ReservedPort.next();
    }

    @AfterEach
    void closeClients() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
    }

    private Config file(int workers, String name, String host, String body) {
        return TestNode.config(
                workers, """
                listeners:
                  - { name: %s, bind: "%s", protocol: http, %s max-connections: %d, when-full: wait,
                      respond: { body: %s } }
                """.formatted(name, host.startsWith("unix:") ? host : host + ":" + port, keys, limit, body));
    }

    private static Listener listener(Node node) {
        return node.inForce().listeners().getFirst().listener();
    }

    private RawClient connect(String host) throws IOException {
        RawClient client = RawClient.connect(new InetSocketAddress(host, port));
        clients.add(client);
        return client;
    }

    private RawClient send(String host) throws IOException {
        return connect(host).send("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
    }

    /** Takes the slot with a request that has begun, and so outlasts a drain. */
    private RawClient occupy(Node node) throws IOException {
        RawClient holder = connect(LOOPBACK).sendSeen("GET / HTTP/1.1\r\n");
        Await.until("a full listener", () -> listener(node).open() == 1);
        return holder;
    }

    private List<RawClient> queue(Node node, int count) throws IOException {
        List<RawClient> waiting = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            waiting.add(send(LOOPBACK));
        }
        Await.until("a paused listener", listener(node)::paused);
        return waiting;
    }

    /** Several workers do not serve in the order of arrival, so each client reads and leaves by itself. */
    private static void assertServed(List<RawClient> waiting, String body) throws Exception {
        try (Background background = new Background()) {
            List<Future<String>> responses = new ArrayList<>();
            for (RawClient client : waiting) {
                responses.add(background.start(() -> {
                    try (client) {
                        return client.response().text();
                    }
                }));
            }
            for (Future<String> response : responses) {
                assertThat(response.get()).isEqualTo(body);
            }
        }
    }

    private void awaitClosed() {
        Await.until("the old address closes", () -> {
            try {
                connect(LOOPBACK).close();
                return false;
            } catch (IOException e) {
                return e instanceof ConnectException;
            }
        });
    }

    @ParameterizedTest
    @MethodSource("changes")
    void aReloadServesEveryWaitingClientWithinTheLimit(Change change) throws Exception {
        Node node = nodes.start(file(change.workers(), "web", change.from(), "old"));
        RawClient holder = occupy(node);
        List<RawClient> waiting = queue(node, change.waiting());
        Listener before = listener(node);

        node.reload(file(change.workers(), change.name(), change.to(), "new"));

        if (change.covered()) {
            assertThat(listener(node).open()).isEqualTo(1);
        }
        node.workers().onEach(_ -> {});
        assertThat(node.admission().open()).isEqualTo(1);
        holder.close();
        assertServed(waiting, change.covered() ? "new" : "old");
        assertThat(before.refused().sum() + listener(node).refused().sum()).isZero();
        if (!change.covered()) {
            awaitClosed();
        }
    }

    @ParameterizedTest
    @MethodSource("changes")
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "an upgrade needs epoll")
    void anUpgradeServesEveryWaitingClient(Change change) throws Exception {
        Node old = nodes.start(file(change.workers(), "web", change.from(), "old"));
        RawClient holder = occupy(old);
        List<RawClient> waiting = queue(old, change.waiting());

        InProcessUpgrade upgrade = nodes.begin(old, file(change.workers(), change.name(), change.to(), "new"));
        upgrade.pause();
        upgrade.release();
        holder.close();

        assertServed(waiting, change.covered() ? "new" : "old");
        if (!change.covered()) {
            awaitClosed();
        }
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "an upgrade needs epoll")
    void anUpgradeThatNarrowsAWildcardSortsItsClientsAndKeepsTheLimit() throws Exception {
        Node old = nodes.start(file(1, "web", ANY, "old"));
        RawClient holder = occupy(old);
        List<RawClient> staying = new ArrayList<>();
        List<RawClient> moving = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            moving.add(send(OTHER));
            staying.addAll(queue(old, 1));
        }
        Config narrow = file(1, "web", OTHER, "new");
        InProcessUpgrade failing = nodes.begin(old, narrow);
        failing.pause();
        failing.fail();
        staying.add(send(LOOPBACK));

        InProcessUpgrade upgrade = nodes.begin(old, narrow);
        upgrade.pause();
        upgrade.release();

        assertServed(moving, "new");
        assertThat(old.admission().open()).isEqualTo(1);
        holder.close();
        assertServed(staying, "old");
        awaitClosed();
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "an upgrade needs epoll")
    void aClientThatStaysInAnUpgradeDoesNotMoveBeforeItsRequest() throws Exception {
        Node old = nodes.start(file(1, "web", ANY, "old"));
        RawClient holder = occupy(old);
        RawClient silent = connect(LOOPBACK);
        Await.until("a paused listener", listener(old)::paused);
        InProcessUpgrade upgrade = nodes.begin(old, file(1, "web", OTHER, "new"));
        upgrade.pause();
        upgrade.release();
        holder.close();
        Await.until("its turn", () -> listener(old).accepted().sum() == 2);

        upgrade.whileDraining();

        assertThat(silent.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n").response().text())
                .isEqualTo("old");
    }

    @Test
    void aReloadThatAlsoRaisesTheLimitServesALargeBacklog() throws Exception {
        Node node = nodes.start(file(1, "web", LOOPBACK, "old"));
        occupy(node);
        List<RawClient> waiting = queue(node, 1000);
        limit = 2000;

        node.reload(file(1, "web", OTHER, "new"));

        for (RawClient client : waiting) {
            assertThat(client.response().text()).isEqualTo("old");
        }
        awaitClosed();
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll reads the length of a backlog")
    void aRemovedAddressServesNobodyWhoCameAfterTheReload() throws Exception {
        Node node = nodes.start(file(1, "web", LOOPBACK, "old"));
        RawClient holder = occupy(node);
        List<RawClient> waiting = queue(node, 3);
        node.reload(file(1, "web", OTHER, "new"));
        RawClient late = send(LOOPBACK);

        holder.close();

        assertServed(waiting, "old");
        assertThatThrownBy(late::response).isInstanceOf(SocketException.class);
    }

    @Test
    void aClientOfARemovedAddressIsServedOnce() throws Exception {
        keys = "access: { deny: [ 192.0.2.1 ] },";
        Node node = nodes.start(file(1, "web", LOOPBACK, "old"));
        RawClient holder = occupy(node);
        RawClient client = connect(LOOPBACK).send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
        Await.until("a paused listener", listener(node)::paused);
        node.reload(file(1, "web", OTHER, "new"));

        holder.close();

        assertThat(client.response().closes()).isTrue();
    }

    @Test
    void afterTwoChangesAClientGetsTheLastRulesOfItsAddress() throws Exception {
        Node node = nodes.start(file(1, "web", LOOPBACK, "first"));
        RawClient holder = occupy(node);
        List<RawClient> waiting = queue(node, 2);
        node.reload(file(1, "web", ANY, "second"));
        waiting.add(send(LOOPBACK));

        node.reload(file(1, "web", OTHER, "third"));
        holder.close();

        assertServed(waiting, "second");
        awaitClosed();
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "Unix sockets need epoll")
    void aUnixSocketCanBeBoundAgainWhileItsClientsWait(@TempDir Path directory) throws Exception {
        Path path = directory.resolve("web.sock");
        Node node = nodes.start(file(2, "web", "unix:" + path, "old"));
        try (Background background = new Background()) {
            Future<String> waiting;
            try (UnixPeer holder = UnixPeer.connect(path)) {
                holder.send("GET / HTTP/1.1\r\n");
                Await.until("a full listener", () -> listener(node).open() == 1);
                waiting = background.start(() -> UnixPeer.get(path));
                Await.until("a paused listener", listener(node)::paused);

                node.reload(file(2, "web", OTHER, "new"));
                assertThat(path).doesNotExist();
                node.reload(file(2, "web", "unix:" + path, "back"));
            }
            assertThat(waiting.get()).isEqualTo("back");
        }
        assertThat(UnixPeer.get(path)).isEqualTo("back");
    }

    @Test
    void aRollbackGivesTheWaitingClientsTheirListenerBack() throws Exception {
        Node node = nodes.start(file(2, "web", LOOPBACK, "old"));
        RawClient holder = occupy(node);
        List<RawClient> waiting = queue(node, 4);
        node.reload(file(2, "web", OTHER, "new"));

        node.reload(file(2, "web", LOOPBACK, "back"));
        waiting.add(send(LOOPBACK));
        holder.close();

        assertServed(waiting, "back");
    }
}
