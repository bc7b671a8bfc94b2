package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What clients get from an access list that comes from a file. */
@NullMarked
@ExtendWith(CleanState.class)
final class AccessFileIT {
    private static final int CLOSED = 0;

    private final Path directory;

    AccessFileIT(@TempDir Path directory) {
        this.directory = directory;
    }

    private AdminNode start(String listed, String ofListener, String ofRoute) throws Exception {
        list(listed);
        return AdminNode.start(directory, """
                admin: { bind: 127.0.0.1:0 }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    access-log: off
                    forwarded: { trusted-proxies: 127.0.0.1 }
                    %s
                    routes:
                      - { respond: { status: 200 }, %s }
                """.formatted(ofListener, ofRoute));
    }

    private void list(String text) throws IOException {
        Files.writeString(directory.resolve("list.txt"), text.replace(' ', '\n'));
    }

    private static RawClient connect(AdminNode node, String from) throws IOException {
        InetSocketAddress to = node.node().addresses("web").getFirst();
        return RawClient.over(new Socket(to.getAddress(), to.getPort(), IpLiteral.parseOrNull(from), 0));
    }

    private static int get(RawClient client, String forwardedFor) throws IOException {
        return client.exchange("GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: " + forwardedFor + "\r\n\r\n")
                .status();
    }

    /** Other clients than those of loopback come through the trusted proxy. */
    private static int status(AdminNode node, String client) {
        try (RawClient connection = connect(node, client.startsWith("127.") ? client : "127.0.0.1")) {
            return get(connection, client);
        } catch (IOException closed) {
            return CLOSED;
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | deny-file: list.txt                         | 200 | 0   | 403 | 200
            true  | allow-file: list.txt                        | 0   | 200 | 0   | 0
            true  | deny-file: list.txt, allow: 127.0.0.0/8     | 200 | 0   | 403 | 200
            false | deny-file: list.txt                         | 200 | 403 | 403 | 200
            false | allow-file: list.txt                        | 403 | 200 | 200 | 403
            false | allow-file: list.txt, deny: 203.0.113.9     | 403 | 200 | 403 | 403
            false | deny-file: list.txt, allow: 203.0.113.9     | 403 | 403 | 200 | 403
            false | deny-file: list.txt, allow-file: list.txt   | 403 | 403 | 403 | 403
            """)
    void aFileCountsAsItsEntriesWouldInTheList(
            boolean onListener, String keys, int other, int listed, int listedBehind, int otherBehind)
            throws Exception {
        String access = "access: { " + keys + " }";
        try (AdminNode node = start("127.0.0.2 203.0.113.0/24", onListener ? access : "", onListener ? "" : access)) {
            assertThat(status(node, "127.0.0.3")).isEqualTo(other);
            assertThat(status(node, "127.0.0.2")).isEqualTo(listed);
            assertThat(status(node, "203.0.113.9")).isEqualTo(listedBehind);
            assertThat(status(node, "198.51.100.1")).isEqualTo(otherBehind);
        }
    }

    @Test
    @ExpectedLog({"RELOAD_ROLLED_BACK", "reload refused", "line 1"})
    void aChangedFileIsPreviewedReloadedAndRolledBackLikeTheConfiguration() throws Exception {
        try (AdminNode node = start("#none", "access: { deny-file: list.txt }", "");
                RawClient heavy = connect(node, "127.0.0.2");
                RawClient other = connect(node, "127.0.0.3")) {
            assertThat(get(heavy, "")).isEqualTo(200);
            assertThat(get(other, "")).isEqualTo(200);

            list("127.0.0.2 203.0.113.9");
            assertThat(node.json("/reload/status").get("fileDiffers").asBoolean())
                    .isTrue();
            assertThat(node.change("/reload/preview", "{}").toString()).contains("list.txt: 0 -> 2 entries");
            node.change("/reload", "{}");

            Await.until("the connection drains", () -> catchThrowable(() -> get(heavy, "")) != null);
            assertThat(get(other, "")).isEqualTo(200);
            assertThat(status(node, "203.0.113.9")).isEqualTo(403);

            list("<html>");
            assertThat(node.post("/reload", "{}").status()).isEqualTo(422);
            assertThat(node.json("/config").toString()).contains("\"deny-file\":\"list.txt\"");
            assertThat(status(node, "127.0.0.2")).isEqualTo(CLOSED);

            node.change("/rollback", "{}");
            assertThat(status(node, "127.0.0.2")).isEqualTo(200);
        }
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "an upgrade needs epoll")
    @ExpectedLog("RELOAD_ROLLED_BACK")
    void aRollbackAfterAnUpgradeReturnsToTheEarlierContent() throws Exception {
        AdminNode old = start("203.0.113.1", "", "access: { deny-file: list.txt }");
        list("203.0.113.2");
        old.change("/reload", "{}");
        assertThat(status(old, "203.0.113.2")).isEqualTo(403);
        try (AdminNode node = old.upgrade()) {
            node.change("/rollback", "{}");

            assertThat(status(node, "203.0.113.1")).isEqualTo(403);
            assertThat(status(node, "203.0.113.2")).isEqualTo(200);
        }
    }
}
