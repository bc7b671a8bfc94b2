package io.millrace.proxy.feature.policy.files;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.millrace.proxy.net.loop.WallClock;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The checksums of one version of a file. Size and time cannot distinguish an append from a longer rewrite; these can.
 *
 * <p>Threading: immutable; the methods block. Limits: computing them reads the whole file. So that is done only for a file
 * of up to 256 MiB that was written in the last hour, and a file that seems appended to keeps its earlier checksums. If
 * that guess is wrong, a verification fails and the next lookup reads everything.
 */
@NullMarked
final class BlockChecksums {

    private static final int BLOCK_BYTES = 64 * 1024;
    private static final long MAX_FILE_BYTES = 256 << 20;
    private static final long RECENT_MILLIS = TimeUnit.HOURS.toMillis(1);
    private static final int OBJECT_BYTES = 256;

    private record Version(Object fileKey, long size, FileTime changed) {}

    private static final Cache<Object, BlockChecksums> KNOWN = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(4 << 20)
            .<Object, BlockChecksums>weigher((fileKey, each) -> OBJECT_BYTES + Integer.BYTES * each.sums.length)
            .build();

    private final Version version;
    private final int[] sums;

    private BlockChecksums(FileChannel file, Version version, @Nullable BlockChecksums earlier) throws IOException {
        this.version = version;
        this.sums = new int[(int) ((version.size() + BLOCK_BYTES - 1) / BLOCK_BYTES)];
        ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
        for (int i = earlier == null ? 0 : reuse(earlier, file, block); i < sums.length; i++) {
            sums[i] = read(file, i, block);
        }
    }

    /** Copies the checksums of the whole blocks that both have, if the first and last still match. Returns how many. */
    private int reuse(BlockChecksums other, FileChannel file, ByteBuffer block) throws IOException {
        // The other version is longer if a concurrent lookup saw the file later.
        int shared = (int) (Math.min(version.size(), other.version.size()) / BLOCK_BYTES);
        if (shared == 0
                || version.size() == other.version.size()
                || read(file, 0, block) != other.sums[0]
                || read(file, shared - 1, block) != other.sums[shared - 1]) {
            return 0;
        }
        System.arraycopy(other.sums, 0, sums, 0, shared);
        return shared;
    }

    /** Null for a file beyond the limits. */
    static @Nullable BlockChecksums of(DocumentRoot.Entry entry, FileChannel file) throws IOException {
        long size = entry.attributes().size();
        // A copy may keep the modification time of its source.
        FileTime changed = (FileTime) Files.getAttribute(entry.realPath(), "unix:ctime");
        if (size > MAX_FILE_BYTES || WallClock.source().millis() - changed.toMillis() > RECENT_MILLIS) {
            return null;
        }
        Version version = new Version(entry.attributes().fileKey(), size, changed);
        BlockChecksums known = KNOWN.getIfPresent(version.fileKey());
        if (known == null || !known.version.equals(version)) {
            known = new BlockChecksums(file, version, known);
            KNOWN.put(version.fileKey(), known);
        }
        return known;
    }

    /** Throws if a range has changed. {@code copy} gets the very bytes that were verified. */
    void verify(FileChannel file, long from, long to, @Nullable ByteBuf copy) throws IOException {
        ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
        long at = from;
        while (at < to) {
            int index = (int) (at / BLOCK_BYTES);
            if (read(file, index, block) != sums[index]) {
                KNOWN.invalidate(version.fileKey());
                throw new OpenFile.ChangedException();
            }
            int offset = (int) (at % BLOCK_BYTES);
            int bytes = (int) Math.min(BLOCK_BYTES - offset, to - at);
            if (copy != null) {
                copy.writeBytes(block.array(), offset, bytes);
            }
            at += bytes;
        }
    }

    /** Fills {@code block}, and returns its checksum. */
    private int read(FileChannel file, int index, ByteBuffer block) throws IOException {
        long start = (long) index * BLOCK_BYTES;
        block.clear().limit((int) Math.min(BLOCK_BYTES, version.size() - start));
        while (block.hasRemaining()) {
            if (file.read(block, start + block.position()) < 0) {
                throw new OpenFile.ChangedException();
            }
        }
        CRC32C crc = new CRC32C();
        crc.update(block.flip());
        return (int) crc.getValue();
    }
}
