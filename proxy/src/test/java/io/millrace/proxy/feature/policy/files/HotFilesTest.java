package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.feature.policy.files.HotFiles.Cached;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The lifetime and the limits of a worker's files in memory, on a clock that the test moves. */
final class HotFilesTest {

    private static final int LIMIT_BYTES = 256 * 1024;

    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final Worker worker = workers.all().get(0);

    @TempDir
    private Path root;

    private HotFiles hot;

    @AfterEach
    void stop() {
        workers.close();
    }

    private void onWorker(Runnable test) {
        worker.submit(() -> {
                    hot = new HotFiles(worker, LIMIT_BYTES);
                    try {
                        test.run();
                    } finally {
                        hot.close();
                    }
                })
                .syncUninterruptibly();
    }

    private static FileKey key(long route, String target) {
        RequestHead head = new RequestHead(new HeadRules(4096, 1024, 10, HeadRules.UnderscoreNames.DROP));
        byte[] text = ("GET " + target + " HTTP/1.1\r\nHost: a\r\n\r\n").getBytes(StandardCharsets.US_ASCII);
        head.feed(text, 0, text.length);
        head.advance();
        return new FileKey().set(route, head).copy();
    }

    private LookupResult put(String path, int size, long largeBytes, long nowNanos) {
        try {
            Files.write(root.resolve(path.substring(1)), new byte[size]);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        StaticConfig config = new StaticConfig(List.of(root), List.of(), null, null, false, false);
        LookupResult result = new FileLookup(
                        config, List.of(), new FileThreads(4), new PrivateFiles(() -> 0, List.of()), false)
                .find(FilePath.parse(path), true, largeBytes, worker);
        hot.put(key(1, path), result, nowNanos);
        return result;
    }

    @Test
    void aResultIsRefreshedOnceAndExpiresWithinASecond() {
        onWorker(() -> {
            put("/a", 10, 0, 0);
            Cached cached = hot.find(key(1, "/a?query"), 0);

            assertThat(hot.find(key(2, "/a"), 0)).isNull();
            assertThat(hot.needsRefresh(cached, HotFiles.REFRESH_NANOS - 1)).isFalse();
            assertThat(hot.needsRefresh(cached, HotFiles.REFRESH_NANOS)).isTrue();
            hot.beginRefresh(cached);
            assertThat(hot.needsRefresh(cached, HotFiles.REFRESH_NANOS)).isFalse();
            assertThat(hot.find(key(1, "/a"), HotFiles.REFRESH_NANOS)).isSameAs(cached);
            assertThat(hot.find(key(1, "/a"), TimeUnit.SECONDS.toNanos(1))).isNull();
        });
    }

    @Test
    void anOlderLookupNeverReplacesANewerOne() {
        onWorker(() -> {
            LookupResult newer = put("/a", 10, 0, 5);
            LookupResult older = put("/a", 20, 0, 4);

            assertThat(hot.find(key(1, "/a"), 6).result()).isSameAs(newer);
            assertThat(older.bytesInMemory()).isZero();
        });
    }

    @Test
    void theOldestAreFreedAtTheLimitAndAllWhenMemoryIsShort() {
        onWorker(() -> {
            List<LookupResult> all = IntStream.range(0, 10)
                    .mapToObj(i -> put("/" + i, 50_000, 0, i))
                    .toList();

            assertThat(all.stream().map(result -> result.bytesInMemory() > 0))
                    .containsExactly(false, false, false, false, false, true, true, true, true, true);
            hot.shed(HolderState.CACHED, LIMIT_BYTES);
            assertThat(all).allMatch(result -> result.bytesInMemory() == 0);
        });
    }

    @Test
    void aHotFileWithoutASnapshotIsStaleAfterAWrite() throws IOException {
        int size = FileBody.MIN_SENDFILE_BYTES;
        Path path = Files.write(root.resolve("a"), new byte[size]);
        DocumentRoot.Entry entry = DocumentRoot.resolve(root, false, new PrivateFiles(() -> 0, List.of()))
                .find(path.getFileName(), "a");
        OpenFile file = OpenFile.forDownloads(entry, new FileThreads(4));
        FileVariant variant =
                new FileVariant(entry, null, false, file.read(0, size, true, worker.allocator()), null, file);
        try {
            assertThat(variant.isStale()).isFalse();
            Files.write(path, new byte[size + 1]);
            assertThat(variant.isStale()).isTrue();
        } finally {
            variant.release();
        }
    }

    @Test
    void largeFilesAreReadWhenHotAndOnlyUpToHalfOfTheLimit() {
        onWorker(() -> {
            assertThat(put("/a", 100_000, 0, 0).bytesInMemory()).isZero();
            put("/b", 100_000, 0, 0);
            Cached a = hot.find(key(1, "/a"), 0);
            assumeTrue(a != null, "the temporary directory is not on a local file system");
            Cached b = hot.find(key(1, "/b"), 0);
            for (int i = 1; i < HotFiles.HOT_REQUESTS; i++) {
                assertThat(hot.needsRefresh(a, 0)).isFalse();
                hot.find(a.key(), 0);
                hot.find(b.key(), 0);
            }

            assertThat(hot.needsRefresh(b, 0)).isTrue();
            long allowed = hot.beginRefresh(a);
            assertThat(hot.needsRefresh(b, 0)).isFalse();
            hot.endRefresh(allowed);
            assertThat(put("/a", 100_000, allowed, 1).bytesInMemory()).isEqualTo(100_000);
            assertThat(hot.needsRefresh(b, 1)).isFalse();
        });
    }
}
