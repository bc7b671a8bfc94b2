package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The memory of the cache. */
final class CacheStoreTest {

    private static final int SIZE = 1 << 20;
    private static final Variant.Scope SCOPE = new Variant.Scope("route", "pool", false, "");

    private final Queue<Runnable> maintenance = new ArrayDeque<>();
    private final CacheStore store = new CacheStore(SIZE, maintenance::add);

    @AfterEach
    void everythingIsFreed() {
        store.purge(url -> true);
        assertThat(store.memory.usedBytes()).isZero();
        assertThat(store.counters.entries.sum()).isZero();
    }

    /** Stores a body of zeros if there is room, and returns a reader of it. */
    private StoredBody.Reader put(String url, Variant.Scope scope, int length) {
        StoredBody body = StoredBody.begin(store.memory, length);
        StoredBody.Reader reader = null;
        if (body != null) {
            body.append(Unpooled.wrappedBuffer(new byte[length]), length);
            body.finish(StoredBody.State.COMPLETE);
            reader = body.open(() -> {});
            HeaderLines headers = new HeaderLines(List.of());
            Variant variant = new Variant(scope, List.of(), List.of());
            Freshness freshness = Freshness.of(headers, Instant.EPOCH, 0);
            store.put(url, new StoredResponse(200, headers, freshness, variant, body, Timing.of(0, 0)));
            body.release();
        }
        while (!maintenance.isEmpty()) {
            maintenance.remove().run();
        }
        assertThat(store.memory.usedBytes()).isLessThanOrEqualTo(SIZE);
        return reader;
    }

    @Test
    void aPurgeDoesNotEndWhileAnOlderFillStoresItsResponse() throws Exception {
        Fills.Watch watch = store.fills.watch("a/");
        Thread purge = new Thread(() -> store.purge(url -> true));
        watch.ifCurrent(() -> {
            purge.start();
            Await.until("the purge waits", () -> purge.getState() == Thread.State.BLOCKED);
            put("a/", SCOPE, 1).close();
        });
        purge.join();
        watch.ifCurrent(() -> put("a/", SCOPE, 1).close());

        assertThat(store.variants("a/", 0)).isEmpty();
    }

    @Test
    void aFloodOfUrlsIsStoredWithinTheSizeAndSparesWhatIsPopular() {
        put("a/popular", SCOPE, 100).close();
        for (int i = 1; i < 5_000; i++) {
            assertThat(store.variants("a/popular", TimeUnit.SECONDS.toNanos(i))).hasSize(1);
            put("a/" + i, SCOPE, i % 3 * 1_000).close();
        }
        assertThat(store.counters.evictions.sum()).isGreaterThan(4_000);
        assertThat(store.memory.usedBytes()).isGreaterThan(SIZE / 2);
    }

    @Test
    void bodiesThatSlowClientsHoldCountUntilTheyAreRead() {
        List<StoredBody.Reader> slow = IntStream.range(0, 40)
                .mapToObj(i -> put("a/" + i, SCOPE, 100_000))
                .filter(Objects::nonNull)
                .toList();
        assertThat(slow).hasSize(10);
        assertThat(store.counters.entries.sum()).isLessThan(10);
        for (StoredBody.Reader reader : slow) {
            assertThat(reader.peek(Long.MAX_VALUE).readableBytes()).isEqualTo(100_000);
            reader.close();
        }
        IntStream.range(0, 9).forEach(i -> put("b/" + i, SCOPE, 100_000).close());
        assertThat(store.counters.entries.sum()).as("the room has returned").isGreaterThanOrEqualTo(7);
    }

    @Test
    void slowClientsDoNotEvictWhatIsPopular() {
        put("a/popular", SCOPE, 20_000).close();
        IntStream.rangeClosed(1, 3).forEach(second -> store.variants("a/popular", TimeUnit.SECONDS.toNanos(second)));
        List<StoredBody.Reader> slow = IntStream.range(0, 40)
                .mapToObj(i -> put("a/" + i, SCOPE, 50_000))
                .toList();
        slow.stream().filter(Objects::nonNull).forEach(StoredBody.Reader::close);

        assertThat(slow).as("some found no room").containsNull();
        assertThat(store.variants("a/popular", 0)).hasSize(1);
    }

    @Test
    void aBodyThatHasOverflowedGivesItsRoomBackWhileItStreams() {
        StoredBody body = StoredBody.begin(store.memory, -1);
        StoredBody.Reader reader = body.open(() -> {});
        for (int i = 0; i < 100; i++) {
            body.append(Unpooled.wrappedBuffer(new byte[10_000]), 10_000);
            reader.skip(10_000);
            assertThat(body.full(() -> {})).isFalse();
        }
        assertThat(store.memory.usedBytes()).isLessThanOrEqualTo(64 * 1024);
        body.finish(StoredBody.State.COMPLETE);
        reader.close();
        body.release();
    }

    @Test
    void oneUrlKeepsItsLatestVariants() {
        for (int i = 0; i < 100; i++) {
            put("a/", new Variant.Scope("route", "pool", false, "x-host:" + i / 2), 10)
                    .close();
        }
        assertThat(store.variants("a/", 0))
                .hasSize(32)
                .extracting(each -> each.variant)
                .doesNotHaveDuplicates();
    }

    @Test
    void readersOfAnyPaceGetEveryByteWithinTheSize() {
        for (long seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            byte[] content = new byte[random.nextInt(500_000)];
            random.nextBytes(content);
            ByteBuf source = Unpooled.wrappedBuffer(content);
            StoredBody body = StoredBody.begin(store.memory, -1);
            List<StoredBody.Reader> readers = List.of(body.open(() -> {}), body.open(() -> {}));
            List<ByteArrayOutputStream> got = List.of(new ByteArrayOutputStream(), new ByteArrayOutputStream());
            AtomicBoolean paused = new AtomicBoolean();
            for (int step = 0; got.stream().anyMatch(each -> each.size() < content.length); step++) {
                assertThat(step).as("seed %d makes progress", seed).isLessThan(100_000);
                if (!paused.get() && source.isReadable()) {
                    body.append(source, Math.min(source.readableBytes(), random.nextInt(30_000)));
                    paused.set(body.full(() -> paused.set(false)));
                }
                int turn = random.nextInt(4) / 3;
                ByteBuf piece = readers.get(turn).peek(1 + random.nextInt(20_000));
                if (piece != null) {
                    byte[] bytes = new byte[piece.readableBytes()];
                    piece.readBytes(bytes);
                    got.get(turn).writeBytes(bytes);
                    readers.get(turn).skip(bytes.length);
                }
                int lag = source.readerIndex()
                        - Math.min(got.get(0).size(), got.get(1).size());
                assertThat(lag).as("seed %d", seed).isLessThan(SIZE / 4);
            }
            body.finish(StoredBody.State.COMPLETE);
            assertThat(got).as("seed %d", seed).allMatch(each -> Arrays.equals(each.toByteArray(), content));
            assertThat(body.overflowed()).isEqualTo(content.length > SIZE / 8);
            readers.forEach(StoredBody.Reader::close);
            body.release();
        }
    }
}
