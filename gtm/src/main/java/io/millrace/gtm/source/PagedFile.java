package io.millrace.gtm.source;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Random access to a file of any size through a cache of 1 MiB.
 *
 * <p>Not memory-mapped: an update that truncates the file in place would fault the reader.
 */
@NullMarked
final class PagedFile {
    private static final int PAGE_BYTES = 1024;
    private static final int PAGES = 1024;

    private final FileChannel channel;
    private final long size;
    private final byte[] cache = new byte[PAGES * PAGE_BYTES];
    private final long[] cachedPages = new long[PAGES];

    PagedFile(FileChannel channel) throws IOException {
        this.channel = channel;
        this.size = channel.size();
        Arrays.fill(cachedPages, -1);
    }

    long size() {
        return size;
    }

    int unsignedByte(long position) throws IOException {
        if (position < 0 || position >= size) {
            throw new IOException("it points beyond its end");
        }
        long page = position / PAGE_BYTES;
        int slot = (int) (page % PAGES);
        if (cachedPages[slot] != page) {
            load(page, slot);
        }
        return cache[slot * PAGE_BYTES + (int) (position % PAGE_BYTES)] & 0xff;
    }

    /** An unsigned big-endian number. */
    long number(long position, int bytes) throws IOException {
        long value = 0;
        for (int i = 0; i < bytes; i++) {
            value = (value << Byte.SIZE) | unsignedByte(position + i);
        }
        return value;
    }

    private void load(long page, int slot) throws IOException {
        long start = page * PAGE_BYTES;
        ByteBuffer target = ByteBuffer.wrap(cache, slot * PAGE_BYTES, (int) Math.min(PAGE_BYTES, size - start))
                .slice();
        while (target.hasRemaining()) {
            if (channel.read(target, start + target.position()) < 0) {
                throw new IOException("it became shorter while it was read");
            }
        }
        cachedPages[slot] = page;
    }
}
