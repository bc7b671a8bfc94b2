package io.millrace.proxy.traffic.accesslog;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.value.LogTarget;
import io.millrace.proxy.config.value.SyslogFacility;
import io.millrace.proxy.testing.NotifySocket;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class LocalSyslogTest {
    private static final Clock CLOCK = Clock.fixed(Instant.parse("2026-09-03T05:04:05Z"), ZoneOffset.ofHours(2));
    private static final String HEADER =
            "<150>Sep  3 07:04:05 millrace[" + ProcessHandle.current().pid() + "]: ";

    private Path path;
    private LocalSyslog log;

    @BeforeEach
    void create(@TempDir Path directory) {
        path = directory.resolve("log");
        log = new LocalSyslog(
                new LogTarget.ToLocalSyslog(path.toString(), SyslogFacility.LOCAL2, new Origin("", 0, 0, "")), CLOCK);
    }

    @AfterEach
    void close() {
        log.close();
    }

    private static ByteBuffer lines(String lines) {
        return ByteBuffer.wrap(lines.getBytes(US_ASCII));
    }

    private NotifySocket daemon() throws IOException {
        Files.deleteIfExists(path);
        return new NotifySocket(path.toString());
    }

    private ServerSocketChannel streamDaemon() throws IOException {
        return ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(path));
    }

    @Test
    void eachLineIsADatagramInTheTraditionalFormat() throws IOException {
        try (NotifySocket daemon = daemon()) {
            log.write(lines("one\ntw"));
            log.write(lines("o"));
            log.write(lines("\n"));

            assertThat(daemon.await(() -> "")).isEqualTo(HEADER + "one");
            assertThat(daemon.await(() -> "")).isEqualTo(HEADER + "two");
        }
    }

    @Test
    void onAStreamALineFeedEndsEachMessageEvenIfItIsCut() throws IOException {
        try (ServerSocketChannel daemon = streamDaemon()) {
            log.write(lines("one\n" + "x".repeat(9000)));
            log.write(lines("x".repeat(9000) + "\nthree\n"));
            log.close();

            try (BufferedReader in = new BufferedReader(Channels.newReader(daemon.accept(), US_ASCII))) {
                assertThat(in.lines())
                        .containsExactly(HEADER + "one", HEADER + "x".repeat(8192 - HEADER.length()), HEADER + "three");
            }
        }
    }

    @Test
    void aRestartBetweenTwoLinesIsNoError() throws IOException {
        for (String line : new String[] {"before", "after"}) {
            try (NotifySocket daemon = daemon()) {
                log.write(lines(line + "\n"));
                assertThat(daemon.await(() -> "")).isEqualTo(HEADER + line);
            }
        }
    }

    @Test
    void aLineWaitsForAMissingDaemonAndArrivesOnce() throws IOException {
        assertThatThrownBy(() -> log.ready(0)).isInstanceOf(NoSuchFileException.class);
        daemon().close();
        ByteBuffer lines = lines("one\ntwo\n");
        assertThatThrownBy(() -> log.write(lines)).isInstanceOf(IOException.class);

        try (NotifySocket daemon = daemon()) {
            log.write(lines);
            assertThat(daemon.await(() -> "")).isEqualTo(HEADER + "one");
            assertThat(daemon.await(() -> "")).isEqualTo(HEADER + "two");
        }
    }

    @Test
    @Tag("process")
    void aDaemonThatHangsIsLeftForItsReplacement() throws IOException {
        try (NotifySocket _ = daemon()) {
            ByteBuffer lines = lines("line\n".repeat(10_000));
            assertThatThrownBy(() -> log.write(lines)).isInstanceOf(SocketTimeoutException.class);

            try (NotifySocket replacement = daemon()) {
                log.write(lines.limit(lines.position() + 1));
                assertThat(replacement.await(() -> "")).isEqualTo(HEADER + "line");
            }
        }
    }

    @Test
    @Tag("process")
    void aCloseEndsAWriteToAStreamThatNobodyReads() throws IOException {
        try (ServerSocketChannel daemon = streamDaemon()) {
            CompletableFuture<Void> write = CompletableFuture.runAsync(() -> assertThatThrownBy(
                            () -> log.write(lines("line\n".repeat(1_000_000))))
                    .isInstanceOf(ClosedChannelException.class));
            try (SocketChannel accepted = daemon.accept()) {
                accepted.read(ByteBuffer.allocate(1));
                log.close();
                write.join();
            }
        }
    }
}
