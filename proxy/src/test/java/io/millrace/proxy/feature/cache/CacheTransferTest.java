package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ExtendWith(CleanState.class)
@ExpectedLog("too large to copy")
class CacheTransferTest {

    private static final long SIZE = 16 << 20;

    private final CacheStore old = new CacheStore(SIZE, Runnable::run);
    private final CacheStore next = new CacheStore(SIZE, Runnable::run);
    private final CacheUpgradeSender sender = new CacheUpgradeSender(old, new Object());
    private final CacheUpgradeReceiver receiver = new CacheUpgradeReceiver(0);
    private final List<Integer> messageBytes = new ArrayList<>();

    @AfterEach
    void leavesNoMemoryBehind() {
        for (CacheStore store : List.of(old, next)) {
            store.purge(url -> true);
            assertThat(store.memory.usedBytes()).isZero();
        }
    }

    private void deliver(TransferMessage message) throws IOException {
        messageBytes.add(message.body().available());
        receiver.receive(message, next, Set.of("route"));
    }

    private void put(String url, String route, String language, int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        StoredBody body = StoredBody.begin(old.memory, length);
        body.append(Unpooled.wrappedBuffer(bytes), length);
        body.finish(StoredBody.State.COMPLETE);
        HeaderLines headers =
                new HeaderLines(List.of(new HeaderLines.Line("ETag", "\"é: 1\""), new HeaderLines.Line("Empty", "")));
        Variant variant = new Variant(
                new Variant.Scope(route, "app", true, "x-host:b\n"), List.of(HeaderName.of("Lang")), List.of(language));
        old.put(
                url,
                new StoredResponse(
                        203,
                        headers,
                        new Freshness(true, true, 1, 2, 3, 4, Directives.MAX_SECONDS),
                        variant,
                        body,
                        new Timing(length, 5, 6)));
        body.release();
    }

    private static byte[] bytes(StoredResponse response) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        StoredBody.Reader reader = response.body.open(() -> {});
        for (ByteBuf piece = reader.peek(SIZE); piece != null; piece = reader.peek(SIZE)) {
            all.writeBytes(ByteBufUtil.getBytes(piece));
            reader.skip(piece.readableBytes());
        }
        reader.close();
        return all.toByteArray();
    }

    private List<String> copiedUrls() {
        List<String> urls = new ArrayList<>();
        next.all().forEach(entry -> urls.add(entry.getKey()));
        return urls;
    }

    @Test
    void variantsArriveUnchangedInSmallMessages() throws Exception {
        put("a/ü", "route", "de", 0);
        put("a/ü", "route", "en", 1_500_000);
        put("a/gone", "removed route", "en", 10);

        sender.copy(this::deliver, () -> 0);

        assertThat(copiedUrls()).containsExactly("a/ü");
        assertThat(next.variants("a/ü", 0))
                .usingRecursiveComparison()
                .ignoringFields("body")
                .isEqualTo(old.variants("a/ü", 0));
        assertThat(bytes(next.variants("a/ü", 0).get(0)))
                .isEqualTo(bytes(old.variants("a/ü", 0).get(0)));
        assertThat(messageBytes).allMatch(bytes -> bytes < 300_000);
    }

    @Test
    void theCopyEndsWithItsTimeAndKeepsNoPartOfABody() throws Exception {
        put("a/1", "route", "en", 1_500_000);
        put("a/2", "route", "en", 1_500_000);

        // Each message takes a second.
        sender.copy(this::deliver, () -> TimeUnit.SECONDS.toNanos(messageBytes.size()));

        assertThat(messageBytes).hasSize(CacheUpgradeSender.MAX_SECONDS + 1);
        assertThat(copiedUrls()).isEmpty();
    }

    @Test
    void theCopyTakesAtMostHalfOfTheFreeMemory() throws Exception {
        List.of("a/1", "a/2", "a/3").forEach(url -> put(url, "route", "en", 1_000_000));
        TransferSink shortOfMemory = new TransferSink() {
            @Override
            public void send(TransferMessage message) throws IOException {
                deliver(message);
            }

            @Override
            public long freeMemoryBytes() {
                return 5_000_000;
            }
        };

        sender.copy(shortOfMemory, () -> 0);

        assertThat(copiedUrls()).hasSize(2);
    }

    @Test
    void onlyWhatIsRemovedAfterTheCopyIsRemovedInTheSuccessor() throws Exception {
        List.of("a/kept", "a/purged", "a/changed").forEach(url -> put(url, "route", "en", 10));
        sender.copy(this::deliver, () -> 0);

        old.purge("a/purged"::equals);
        sender.sendRemovals(this::deliver);
        assertThat(copiedUrls()).containsOnly("a/kept", "a/changed");

        old.invalidate("a/changed");
        put("a/changed", "route", "en", 11);
        sender.sendRemovals(this::deliver);
        assertThat(copiedUrls()).containsOnly("a/kept");
    }

    private static CacheFile.Header at(long wallMillis, long nanos) {
        return new CacheFile.Header(wallMillis, nanos, Map.of("route", false), Map.of("n1/0", 7L));
    }

    private byte[] file(Path directory, long maxBytes) throws IOException {
        Path file = Files.createFile(directory.resolve("cache.bin"));
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.WRITE)) {
            CacheFile.write(out, at(100_000, 10), sender, maxBytes, () -> true);
        }
        return Files.readAllBytes(file);
    }

    @Test
    void aFileOfVersion1LoadsWithTheDowntimeInItsAges(@TempDir Path directory) throws IOException {
        put("a/ü", "route", "en", 10);
        byte[] file = file(directory, SIZE);

        assertThat(CacheFile.read(new ByteArrayInputStream(file), at(160_000, -5), next))
                .isEqualTo(at(100_000, 10));

        StoredResponse loaded = next.variants("a/ü", 0).get(0);
        StoredResponse written = old.variants("a/ü", 0).get(0);
        assertThat(loaded.ageNanos(-5)).isEqualTo(TimeUnit.SECONDS.toNanos(62));
        assertThat(loaded.headers).isEqualTo(written.headers);
        assertThat(bytes(loaded)).isEqualTo(bytes(written));
        assertThatIOException()
                .isThrownBy(() -> CacheFile.read(new ByteArrayInputStream(file), at(0, 0), next))
                .withMessageContaining("future");
    }

    @Test
    void aFileThatCannotHoldAllHasTheLastUsed(@TempDir Path directory) throws IOException {
        List.of("a/1", "a/2", "a/3").forEach(url -> put(url, "route", "en", 300_000));
        old.variants("a/2", TimeUnit.SECONDS.toNanos(5));

        CacheFile.read(new ByteArrayInputStream(file(directory, 500_000)), at(100_000, 0), next);

        assertThat(copiedUrls()).containsExactly("a/2");
    }

    @Test
    void aFileKeepsToItsSizeAndAnyDamageIsFound(@TempDir Path directory) throws IOException {
        List.of("a/1", "a/2").forEach(url -> put(url, "route", "en", 300_000));
        byte[] file = file(directory, 500_000);
        assertThat(file.length).isBetween(300_000, 500_000);

        for (int i = 0; i < file.length; i += 1 + Math.min(i, file.length - i) / 8) {
            byte[] flipped = file.clone();
            flipped[i] ^= 4;
            for (byte[] damaged : List.of(flipped, Arrays.copyOf(file, i))) {
                assertThatIOException()
                        .as("byte %d", i)
                        .isThrownBy(() -> CacheFile.read(new ByteArrayInputStream(damaged), at(100_000, 0), next));
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Cache-Control   | public, max-age=60                   | 60 | 2
            Cache-Control   | s-maxage=60                          | 60 | 2
            Cache-Control   | public, max-age=60, must-revalidate; | 60 | 2
            Cache-Control   | max-age=0                            | 0  | 3
            ETag            | a                                    | -1 | 3
            Cache-Control   | public, max-age=0                    | 0  | 3
            Cache-Control   | public                               | -1 | 3
            Cache-Control   | max-age=60                           | 60 | 4
            Expires         | Thu, 01 Jan 2150 00:00:00 GMT        | 60 | 4
            """)
    void anOlderHeadIsTakenOnlyIfItCannotBePersonal(String name, String value, long lifetime, int firstVersion)
            throws IOException {
        byte[] head = CacheTransfer.writeHead(
                        "a/",
                        new StoredResponse(
                                200,
                                new HeaderLines(List.of(new HeaderLines.Line(name, value))),
                                new Freshness(
                                        true,
                                        value.matches("public(,.*)?"),
                                        lifetime,
                                        0,
                                        value.startsWith("s-maxage") ? 0 : -1,
                                        value.startsWith("s-maxage") ? 0 : -1,
                                        Directives.MAX_SECONDS),
                                new Variant(new Variant.Scope("route", "app", true, ""), List.of(), List.of()),
                                StoredBody.begin(old.memory, 0),
                                Timing.of(0, 0)))
                .array();
        int versionAt = head.length - 1 - 2 * Long.BYTES;

        assertThat(head[versionAt]).isEqualTo((byte) 4);
        for (byte version = 2; version <= 4; version++) {
            head[versionAt] = version;
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(head));
            assertThat(CacheTransfer.readHead(in) != null)
                    .as("version %d", version)
                    .isEqualTo(version >= firstVersion);
        }
    }
}
