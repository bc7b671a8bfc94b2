package io.millrace.proxy.traffic.spool;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The unlinked file of a {@link Spool}, in extents. It reuses the extents that have been read, so a body that may take no
 * more space still moves at its reader's speed. Otherwise the sender would time out while the whole file drains.
 *
 * <p>Threading: the spool's worker, except for {@link #write} and {@link #read}, which block. One call at a time.
 * Positions count from the start of the body.
 */
@NullMarked
final class SpoolFile {
    static final int EXTENT_BYTES = 256 * 1024;

    /** Left free for logs and the node's state; on a small disk, a twentieth of it. */
    private static final long SPARE_BYTES = 256L << 20;

    private static final int MAP_ENTRY_BYTES = 88;

    private final SpoolDisk disk;
    private final Path directory;

    /** From the number of an extent in the body to its number in the file. */
    private final NavigableMap<Long, Integer> extents = new TreeMap<>();

    /** The extents that the quota is charged for. */
    private int reserved;

    private @Nullable FileChannel channel;

    SpoolFile(SpoolDisk disk) {
        this.disk = disk;
        this.directory = disk.directory();
    }

    /** How many bytes one read or write at this position may have. */
    static int bytesToExtentEnd(long position) {
        return (int) (EXTENT_BYTES - position % EXTENT_BYTES);
    }

    /** Finds space for a write at {@code position}. Nothing before {@code neededFrom} will be read again. */
    boolean tryPrepare(long position, long neededFrom) {
        long extent = position / EXTENT_BYTES;
        if (extents.containsKey(extent)) {
            return true;
        }
        if (!extents.isEmpty() && extents.firstKey() < neededFrom / EXTENT_BYTES) {
            extents.put(extent, extents.pollFirstEntry().getValue());
            return true;
        }
        if (!disk.tryReserve(reserved == 0 ? 1 : 0, EXTENT_BYTES)) {
            return false;
        }
        extents.put(extent, reserved++);
        return true;
    }

    void write(long position, List<ByteBuffer> pieces) throws IOException {
        if (channel == null) {
            channel = create();
        }
        long offset = offset(position);
        try {
            if (offset / EXTENT_BYTES * EXTENT_BYTES >= channel.size()) {
                requireSpareSpace();
            }
            for (ByteBuffer piece : pieces) {
                while (piece.hasRemaining()) {
                    offset += channel.write(piece, offset);
                }
            }
        } catch (IOException failed) {
            if (position % EXTENT_BYTES == 0
                    && reserved > 1
                    && extents.lastEntry().getValue() == reserved - 1) {
                // It holds nothing, and the next attempt can take one that the disk has already allocated.
                extents.pollLastEntry();
                reserved--;
                disk.release(0, EXTENT_BYTES);
            }
            throw failed;
        }
    }

    /** On Unix, DELETE_ON_CLOSE unlinks the file as soon as it is open. */
    private FileChannel create() throws IOException {
        return FileChannel.open(
                directory.resolve("millrace-body-" + UUID.randomUUID()),
                Set.of(CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    private void requireSpareSpace() throws IOException {
        long usableBytes = directory.toFile().getUsableSpace();
        if (usableBytes < SPARE_BYTES && usableBytes < directory.toFile().getTotalSpace() / 20) {
            throw new IOException("the disk is full");
        }
    }

    void read(long position, ByteBuffer into) throws IOException {
        long offset = offset(position);
        while (into.hasRemaining()) {
            int bytes = requireNonNull(channel).read(into, offset);
            if (bytes < 0) {
                throw new EOFException("the file has been truncated");
            }
            offset += bytes;
        }
    }

    private long offset(long position) {
        return (long) requireNonNull(extents.get(position / EXTENT_BYTES)) * EXTENT_BYTES + position % EXTENT_BYTES;
    }

    /** Lists a problem for a failed read or write. */
    void report(Exception cause) {
        String why = cause instanceof AccessDeniedException
                ? "permission denied"
                : cause instanceof NoSuchFileException
                        ? "no such directory"
                        : cause instanceof FileSystemException named ? named.getReason() : cause.getMessage();
        disk.report("cannot use " + directory + ": " + why + " (see buffering.directory)");
    }

    int heldBytes() {
        return reserved * MAP_ENTRY_BYTES;
    }

    /** Freeing a large file takes time, so a disk thread does it. Threading: any. */
    void close() {
        if (reserved == 0) {
            return;
        }
        disk.execute(() -> {
            try {
                if (channel != null) {
                    channel.close();
                }
            } catch (IOException failed) {
                report(failed);
            } finally {
                disk.release(1, (long) reserved * EXTENT_BYTES);
            }
        });
    }
}
