package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.UnixPeer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
@ExtendWith(CleanState.class)
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "Unix sockets need epoll")
class UnixUpgradeIT {

    @RegisterExtension
    final UpgradedNodes nodes = new UpgradedNodes();

    @TempDir
    Path directory;

    private Path socket() {
        return directory.resolve("web.sock");
    }

    private static Config config(int workers, Path socket, String mode, String body) {
        return TestNode.config(workers, """
                listeners:
                  - { name: web, bind: 'unix:%s', socket: { mode: %s }, protocol: http, respond: { body: %s } }
                """.formatted(socket, mode, body));
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "1, 3"})
    void theSuccessorTakesOverTheSocketAndItsFile(int workers, int nextWorkers) throws Exception {
        Node old = nodes.start(config(workers, socket(), "600", "old"));
        InProcessUpgrade upgrade = nodes.begin(old, config(nextWorkers, socket(), "666", "new"));
        upgrade.pause();
        try (UnixPeer waiting = UnixPeer.connect(socket()).send("GET / HTTP/1.0\r\n\r\n")) {
            upgrade.release();
            old.stop(Duration.ZERO);
            assertThat(waiting.response().text()).isEqualTo("new");
        }
        assertThat(UnixPeer.get(socket())).isEqualTo("new");
        assertThat(Files.getPosixFilePermissions(socket())).isEqualTo(PosixFilePermissions.fromString("rw-rw-rw-"));

        upgrade.successor().stop(Duration.ZERO);
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void anIdleHttpConnectionMoves() throws Exception {
        String get = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
        Node old = nodes.start(config(1, socket(), "600", "old"));
        try (UnixPeer client = UnixPeer.connect(socket())) {
            assertThat(client.send(get).response().text()).isEqualTo("old");
            nodes.upgrade(old, config(1, socket(), "600", "new"));
            assertThat(client.send(get).response().text()).isEqualTo("new");
        }
    }

    @Test
    void anIdleHttpConnectionDoesNotFollowItsListenerToAnotherPath() throws Exception {
        Node old = nodes.start(config(1, socket(), "600", "old"));
        try (UnixPeer client = UnixPeer.connect(socket())) {
            client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n").response();
            nodes.upgrade(old, config(1, directory.resolve("other.sock"), "600", "new"));
            assertThat(client.input().read()).isEqualTo(-1);
        }
    }

    @Test
    void aFailedSuccessorChangesNothing() throws Exception {
        Node old = nodes.start(config(1, socket(), "600", "old"));
        InProcessUpgrade failing = nodes.begin(old, config(1, socket(), "666", "new"));
        failing.pause();
        failing.fail();

        assertThat(UnixPeer.get(socket())).isEqualTo("old");
        assertThat(Files.getPosixFilePermissions(socket())).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void aFileThatAnotherProgramHasReplacedIsNotTakenOver() throws Exception {
        Config config = config(1, socket(), "600", "web");
        Node old = nodes.start(config);
        Files.delete(socket());
        try (ServerSocketChannel other = UnixPeer.listen(socket(), 1)) {
            assertThatThrownBy(() -> nodes.begin(old, config)).hasMessageEndingWith("in use by another program");
            other.accept().close();
        }
        nodes.upgrade(old, config);
        assertThat(UnixPeer.get(socket())).isEqualTo("web");
    }

    @Test
    void aSocketThatTheSuccessorDropsIsRemoved() throws Exception {
        Path other = directory.resolve("other.sock");
        nodes.upgrade(nodes.start(config(1, socket(), "600", "old")), config(1, other, "600", "new"));

        assertThat(UnixPeer.get(other)).isEqualTo("new");
        assertThat(socket()).doesNotExist();
    }

    @Test
    void aRelayBetweenUnixSocketsMovesTwice() throws Exception {
        Path app = directory.resolve("app.sock");
        Config config = TestNode.config(1, """
                listeners: [ { name: web, bind: 'unix:%s', protocol: tcp, pool: app } ]
                pools: [ { name: app, endpoints: [ 'unix:%s' ] } ]
                """.formatted(socket(), app));
        Node node = nodes.start(config);
        try (ServerSocketChannel backend = UnixPeer.listen(app, 1);
                UnixPeer client = UnixPeer.connect(socket());
                UnixPeer served = UnixPeer.accept(backend)) {
            for (int round = 0; round < 3; round++) {
                node = round == 0 ? node : nodes.upgrade(node, config);
                for (int message = 0; message < 3; message++) {
                    client.send("ping");
                    assertThat(served.read(4)).isEqualTo("ping");
                    served.send("pong");
                    assertThat(client.read(4)).isEqualTo("pong");
                }
            }
        }
    }
}
