package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.feature.policy.files.DocumentRoot.Entry;
import io.millrace.proxy.net.socket.SendableFile;
import io.millrace.proxy.net.transfer.NioDescriptors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One version of a file, open for reading. Not memory-mapped: a truncation would fault the reader.
 *
 * <p>Threading: the methods that throw {@link IOException} block, and run on file threads. The references belong to one
 * worker.
 */
@NullMarked
final class OpenFile {

    /** The file is no longer the version that was looked up. */
    static final class ChangedException extends IOException {

        ChangedException() {
            super("the file has changed");
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(OpenFile.class);

    /** These answer from the kernel's memory for an open file with cached pages. NFS and FUSE may ask their server. */
    private static final Set<String> LOCAL_FILE_SYSTEMS =
            Set.of("ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "tmpfs", "overlay", "erofs", "squashfs");

    private static final Map<Object, String> TYPE_BY_DEVICE = new ConcurrentHashMap<>();
    private static final Path DEV_NULL = Path.of("/dev/null");

    private final Entry entry;
    private final FileChannel channel;
    private final @Nullable FileThreads threads;
    private final @Nullable SendableFile sendable;

    private int references = 1;

    /** Set only during the lookup. */
    private @Nullable BlockChecksums checksums;

    private OpenFile(Entry entry, @Nullable FileThreads threads, boolean local) throws IOException {
        this.entry = entry;
        this.channel = FileChannel.open(entry.realPath(), StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
        this.threads = threads;
        this.sendable = local ? new SendableFile(channel) : null;
    }

    static OpenFile forOneRead(Entry entry) throws IOException {
        return new OpenFile(entry, null, false);
    }

    /** Returns null if too many files are open. */
    static @Nullable OpenFile forDownloads(Entry entry, FileThreads threads) throws IOException {
        boolean local = LOCAL_FILE_SYSTEMS.contains(fileSystemType(entry.realPath()));
        if (!threads.tryKeepFileOpen()) {
            return null;
        }
        try {
            return new OpenFile(entry, threads, local);
        } catch (IOException failed) {
            threads.fileClosed();
            throw failed;
        }
    }

    /** Empty if it is unknown. */
    static String fileSystemType(Path file) throws IOException {
        return TYPE_BY_DEVICE.computeIfAbsent(Files.getAttribute(file, "unix:dev"), device -> {
            try {
                return Files.getFileStore(file).type();
            } catch (IOException unknown) {
                return "";
            }
        });
    }

    /** The file for {@code sendfile}; null if that could block even for pages that were just read. */
    @Nullable
    SendableFile sendable() {
        return sendable;
    }

    /** Lets this version be read even after the file has grown, where {@link BlockChecksums} allows. For the lookup only. */
    void allowGrowth() throws IOException {
        checksums = BlockChecksums.of(entry, channel);
    }

    /** Reads a range of this version. {@code stillNamed} is for the lookup; see {@link #isWritten}. */
    ByteBuf read(long position, int bytes, boolean stillNamed, ByteBufAllocator allocator) throws IOException {
        ByteBuf data = allocator.directBuffer(bytes, bytes);
        try {
            while (data.isWritable()) {
                if (data.writeBytes(channel, position + data.writerIndex(), data.writableBytes()) < 0) {
                    throw new ChangedException();
                }
            }
            if (isWritten(stillNamed)) {
                if (stillNamed && checksums == null) {
                    allowGrowth();
                }
                requireAppended(position, position + bytes, data.clear());
            }
            return data.retain();
        } finally {
            data.release();
        }
    }

    /** Brings a range into the page cache without copying it. */
    void prefetch(long position, long bytes) throws IOException {
        try (FileChannel nowhere = FileChannel.open(DEV_NULL, StandardOpenOption.WRITE)) {
            long done = 0;
            while (done < bytes) {
                long moved = channel.transferTo(position + done, bytes - done, nowhere);
                if (moved == 0) {
                    throw new ChangedException();
                }
                done += moved;
            }
        }
        if (isWritten(false)) {
            requireAppended(position, position + bytes, null);
        }
    }

    /** Throws unless the file has grown, and this range is as it was. {@code copy} gets its bytes. */
    void requireAppended(long from, long to, @Nullable ByteBuf copy) throws IOException {
        if (checksums == null) {
            throw new ChangedException();
        }
        checksums.verify(channel, from, to, copy);
        // Last, because an append changes the time before the size.
        if (channel.size() <= entry.attributes().size()) {
            throw new ChangedException();
        }
    }

    /**
     * Whether the file was written to. One that was deleted or renamed over keeps its content, so that throws only
     * with {@code stillNamed}.
     *
     * <p>With a {@link #sendable} this does not wait for the disk, since an open file keeps its path in the kernel's cache.
     */
    boolean isWritten(boolean stillNamed) throws IOException {
        BasicFileAttributes now = attributesNow();
        if (now != null && Objects.equals(now.fileKey(), entry.attributes().fileKey())) {
            return !isSameVersion(now, entry.attributes());
        }
        if (stillNamed) {
            throw new ChangedException();
        }
        return !isUnchangedWithoutName();
    }

    /** Java has no {@code fstat}. Without {@code /proc}, only the size can be compared. */
    private boolean isUnchangedWithoutName() throws IOException {
        if (channel.size() != entry.attributes().size()) {
            return false;
        }
        try {
            Path open = Path.of("/proc/self/fd/" + NioDescriptors.of(channel));
            return Files.getLastModifiedTime(open).equals(entry.attributes().lastModifiedTime());
        } catch (FileSystemException unavailable) {
            return true;
        }
    }

    private @Nullable BasicFileAttributes attributesNow() throws IOException {
        try {
            return Files.readAttributes(entry.realPath(), BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        } catch (FileSystemException gone) {
            return null;
        }
    }

    boolean isSameVersion(OpenFile other) {
        return isSameVersion(entry.attributes(), other.entry.attributes());
    }

    private static boolean isSameVersion(BasicFileAttributes one, BasicFileAttributes other) {
        return one.size() == other.size()
                && one.lastModifiedTime().equals(other.lastModifiedTime())
                && Objects.equals(one.fileKey(), other.fileKey());
    }

    FileThreads threads() {
        return Objects.requireNonNull(threads);
    }

    OpenFile retain() {
        references++;
        return this;
    }

    /** The last reference closes the file on a file thread, because freeing a deleted file can take long. */
    void release() {
        if (--references == 0) {
            threads().execute(this::close);
        }
    }

    /** Threading: a file thread. */
    void close() {
        try {
            channel.close();
        } catch (IOException failed) {
            LOG.debug("static: close failed: {}", failed.toString());
        } finally {
            if (threads != null) {
                threads.fileClosed();
            }
        }
    }
}
