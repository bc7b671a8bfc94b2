package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Large static files by sendfile, from memory and by reads, also while they change. */
final class LargeFilesIT {

    private static final int MIB = 1 << 20;

    enum Change {
        TRUNCATED,
        OVERWRITTEN,
        OVERWRITTEN_AND_DELETED,
        REWRITTEN,
        REWRITTEN_LONGER,
        APPENDED,
        PATCHED_AND_APPENDED,
        RENAMED_OVER,
        DELETED;

        boolean keepsContent() {
            return this == RENAMED_OVER || this == APPENDED || this == DELETED;
        }

        void apply(Path file, int size) throws IOException {
            switch (this) {
                case TRUNCATED, OVERWRITTEN -> {
                    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                        if (this == TRUNCATED) {
                            open.setLength(size - 1000);
                        } else {
                            open.write(new byte[size]);
                        }
                    }
                }
                case OVERWRITTEN_AND_DELETED -> {
                    OVERWRITTEN.apply(file, size);
                    Files.delete(file);
                }
                case REWRITTEN -> Files.write(file, new byte[size]);
                case REWRITTEN_LONGER -> Files.write(file, new byte[size + 10]);
                case APPENDED -> Files.write(file, new byte[10], StandardOpenOption.APPEND);
                case PATCHED_AND_APPENDED -> {
                    APPENDED.apply(file, size);
                    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                        open.seek(size / 4 * 3L);
                        open.writeLong(0);
                    }
                }
                case RENAMED_OVER ->
                    Files.move(Files.write(root.resolve("next"), new byte[size]), file, StandardCopyOption.ATOMIC_MOVE);
                case DELETED -> Files.delete(file);
            }
        }
    }

    @TempDir
    private static Path root;

    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        node = TestNode.start(1, """
                bandwidth-groups: [ { name: wide, rate: 10gbit } ]
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, http2: { enabled: on }, static: "ROOT" }
                  - { name: shaped, bind: "127.0.0.1:0", protocol: http, bandwidth-group: wide, static: "ROOT" }
                  - { name: brief, bind: "127.0.0.1:0", protocol: http, timeouts: { client-idle: 2s }, static: "ROOT" }
                """.replace("ROOT", root.toString()));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    /** The file is dated back, so that any write changes its time. */
    private static byte[] write(String name, int size) throws IOException {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        Files.setLastModifiedTime(Files.write(root.resolve(name), content), FileTime.fromMillis(1_000_000));
        return content;
    }

    private static String request(String name, String lines) {
        return "GET /" + name + " HTTP/1.1\r\nHost: a\r\n" + lines + "\r\n";
    }

    /** Reads no further than the head, with a receive buffer that holds little of the body. */
    private static RawClient beginDownload(String listener, String name) throws IOException {
        RawClient client = RawClient.connect(node.address(listener), 8192);
        assertThat(client.send(request(name, "Connection: close\r\n"))
                        .response("HEAD")
                        .status())
                .isEqualTo(200);
        return client;
    }

    private static byte[] rest(RawClient client) throws IOException {
        ByteArrayOutputStream rest = new ByteArrayOutputStream();
        client.drainTo(rest);
        return rest.toByteArray();
    }

    @ParameterizedTest
    @CsvSource({"web, 65537", "web, 300000", "web, 2097153", "shaped, 300000"})
    void pipelinedFilesAndRangesAreExactBeforeAndAfterTheFileIsHot(String listener, int size) throws IOException {
        String name = listener + size;
        byte[] content = write(name, size);
        try (RawClient client = RawClient.connect(node.address(listener))) {
            for (int i = 0; i < HotFiles.HOT_REQUESTS; i++) {
                client.send(request(name, "") + request(name, "Range: bytes=3-" + (size - 6) + "\r\n"));
                assertThat(Arrays.mismatch(client.response().body(), content)).isNegative();
                assertThat(Arrays.mismatch(client.response().body(), Arrays.copyOfRange(content, 3, size - 5)))
                        .isNegative();
            }
        }
    }

    @Test
    void aClientThatLeavesIsNotAnUnreadableFile() throws IOException {
        write("left", 6 * MIB);
        String failed = "millrace.http.exchanges.failed";
        node.requireIdle();
        double unreadable = node.meter(failed, "reason", "body_unreadable");
        for (int i = 0; i < 5; i++) {
            double before = node.meter(failed);
            try (RawClient client = beginDownload("web", "left")) {
                client.readExactly(100_000);
                client.reset();
            }
            Await.until("the request has ended", () -> node.meter(failed) > before);
        }

        assertThat(node.meter(failed, "reason", "body_unreadable")).isEqualTo(unreadable);
    }

    @ParameterizedTest
    @EnumSource
    void aDownloadThatFitsIntoTheSendBufferIsCutOrUnchanged(Change change) throws IOException {
        String name = "buffered-" + change;
        byte[] content = write(name, MIB / 2);
        try (RawClient client = beginDownload("web", name)) {
            change.apply(root.resolve(name), content.length);
            byte[] received = rest(client);
            if (change.keepsContent() || received.length == content.length) {
                assertThat(Arrays.mismatch(received, content)).isNegative();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("traffic")
    void aLongDownloadIsCutByAWriteAndSurvivesARename(Change change) throws IOException {
        String name = "long-" + change;
        byte[] content = write(name, 12 * MIB);
        try (RawClient direct = beginDownload("web", name);
                RawClient copied = beginDownload("shaped", name)) {
            change.apply(root.resolve(name), content.length);
            for (byte[] received : List.of(rest(direct), rest(copied))) {
                if (change.keepsContent()) {
                    assertThat(Arrays.mismatch(received, content)).isNegative();
                } else {
                    assertThat(received.length).isLessThan(content.length);
                }
            }
        }
        Await.until("the file is closed", () -> !OpenFiles.anyPathContains(name));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anHttp2DownloadIsResetOnlyIfItsFileIsWrittenTo(boolean written) throws IOException {
        String name = "h2-" + written;
        byte[] content = write(name, MIB / 2);
        try (Http2Client client = Http2Client.connect(node.web())) {
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            Http2Client.Frame frame = client.get(1, "/" + name).next(Http2Client.DATA);
            (written ? Change.OVERWRITTEN : Change.RENAMED_OVER).apply(root.resolve(name), content.length);
            client.frame(Http2Client.WINDOW_UPDATE, 0, MIB).frame(Http2Client.WINDOW_UPDATE, 1, MIB);
            for (; frame.type() != Http2Client.RST_STREAM; frame = client.next()) {
                if (frame.type() == Http2Client.DATA) {
                    body.writeBytes(frame.payload());
                    if (frame.endsStream()) {
                        break;
                    }
                }
            }
            assertThat(frame.type()).isEqualTo(written ? Http2Client.RST_STREAM : Http2Client.DATA);
            assertThat(Arrays.mismatch(body.toByteArray(), content)).isEqualTo(written ? body.size() : -1);
        }
    }

    @Test
    @Tag("traffic")
    void aHotFileIsSentFromASnapshotThatAWriteDoesNotReachAndThatIsFreed() throws IOException {
        assumeTrue(Files.isWritable(Path.of("/dev/shm")), "there is no /dev/shm");
        BooleanSupplier hasSnapshot = () -> OpenFiles.anyPathContains("/millrace-snapshot-");
        Await.until("earlier snapshots are closed", () -> !hasSnapshot.getAsBoolean());
        byte[] content = write("hot", MIB / 2);
        Await.until("a snapshot", () -> {
            try {
                assertThat(Arrays.mismatch(node.exchange(request("hot", "")).body(), content))
                        .isNegative();
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
            return hasSnapshot.getAsBoolean();
        });
        try (RawClient client = beginDownload("web", "hot")) {
            Change.OVERWRITTEN.apply(root.resolve("hot"), content.length);
            byte[] received = rest(client);
            assertThat(received.length < content.length || Arrays.equals(received, content))
                    .isTrue();
        }
        Await.until("the snapshot is closed", () -> !hasSnapshot.getAsBoolean());
    }

    @ParameterizedTest
    @CsvSource({"web, 20000", "web, 2000000", "shaped, 2000000"})
    void aFileThatKeepsGrowingIsServedAsItWasOpened(String listener, int size) throws Exception {
        String name = "log-" + listener + size;
        write(name, size);
        Path file = root.resolve(name);
        try (Background writer = new Background();
                RawClient client = RawClient.connect(node.address(listener))) {
            var unused = writer.start(() -> {
                try (OutputStream log = new FileOutputStream(file.toFile(), true)) {
                    while (!Thread.currentThread().isInterrupted()) {
                        log.write('x');
                        LockSupport.parkNanos(100_000);
                    }
                }
                return null;
            });
            for (int i = 0; i < 10; i++) {
                byte[] body = client.exchange(request(name, "")).body();

                assertThat(body.length).isGreaterThanOrEqualTo(size);
                assertThat(Arrays.mismatch(body, Files.readAllBytes(file))).isIn(-1, body.length);
            }
        }
    }

    @Test
    void aDownloadThatStartsAfterAWriteGetsTheNewContent() throws IOException {
        write("again", MIB / 2);
        node.exchange(request("again", ""));
        byte[] content = write("again", MIB / 3);

        assertThat(Arrays.mismatch(node.exchange(request("again", "")).body(), content))
                .isNegative();
    }

    @Test
    @Tag("traffic")
    void aClientThatReadsSlowlyOutlastsTheIdleTimeout() throws IOException {
        byte[] content = write("slow", MIB / 2);
        try (RawClient client = RawClient.connect(node.address("brief"), 8192);
                RawClient silent = node.connect()) {
            client.send(request("slow", "")).response("HEAD");
            int read = 0;
            for (int i = 0; i < 30; i++) {
                read += client.readExactly(12_000).length;
                assertThat(silent.silentFor(100)).isTrue();
            }
            assertThat(client.readExactly(content.length - read)).endsWith(content[content.length - 1]);
        }
    }
}
