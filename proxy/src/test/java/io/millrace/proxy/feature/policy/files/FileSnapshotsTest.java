package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sharing and the lifetime of snapshots. */
final class FileSnapshotsTest {

    private static final int SIZE = 150_000;

    private final FileSnapshots snapshots = new FileSnapshots();
    private final byte[] content = new byte[SIZE];

    @TempDir
    private Path directory;

    @BeforeEach
    void fill() {
        assumeTrue(Files.isWritable(Path.of("/dev/shm")), "there is no /dev/shm");
        new SplittableRandom(1).nextBytes(content);
    }

    private FileSnapshot acquire(byte[] bytes) throws IOException {
        return snapshots.acquire(Files.write(directory.resolve("hot"), bytes), Unpooled.wrappedBuffer(bytes));
    }

    private static byte[] read(FileSnapshot snapshot) throws IOException {
        return Channels.newInputStream(snapshot.channel()).readAllBytes();
    }

    @Test
    void equalContentSharesASnapshotUntilItsLastRelease() throws IOException {
        FileSnapshot first = acquire(content);
        assertThat(acquire(content)).isSameAs(first);
        snapshots.release(first);
        assertThat(read(first)).isEqualTo(content);
        snapshots.release(first);
        assertThat(first.channel().isOpen()).isFalse();

        FileSnapshot next = acquire(content);
        assertThat(read(next)).isEqualTo(content);
        snapshots.release(next);
    }

    @ParameterizedTest
    @ValueSource(ints = {SIZE - 1, SIZE, SIZE + 1})
    void otherContentGetsANewSnapshotAndLeavesTheOldOneIntact(int size) throws IOException {
        byte[] changed = Arrays.copyOf(content, size);
        if (size == SIZE) {
            changed[SIZE - 1]++;
        }
        FileSnapshot before = acquire(content);
        FileSnapshot after = acquire(changed);
        assertThat(read(before)).isEqualTo(content);
        assertThat(read(after)).isEqualTo(changed);

        snapshots.release(before);
        assertThat(before.channel().isOpen()).isFalse();
        assertThat(acquire(changed)).isSameAs(after);
        snapshots.release(after);
        snapshots.release(after);
    }

    @Test
    void aFileThatIsNotOnTheTempDirectorysDeviceIsCopiedToMemory() {
        FileSnapshot snapshot = snapshots.acquire(Path.of("/dev/null"), Unpooled.wrappedBuffer(content));
        assertThat(OpenFiles.anyPathContains("/dev/shm/millrace-snapshot-")).isTrue();
        snapshots.release(snapshot);
    }
}
