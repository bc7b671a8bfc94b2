package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.net.socket.SendableFile;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A copy of a hot file in an unlinked file. It never changes, so one sendfile call can send it, without
 * the wait and the check before the last byte that a real file needs. Threading: it blocks, so on file threads.
 */
@NullMarked
record FileSnapshot(Path source, FileChannel channel, SendableFile sendable) {

    private static final Logger LOG = LoggerFactory.getLogger(FileSnapshot.class);
    private static final int COMPARED_BYTES = 64 * 1024;

    /** Returns null if the directory is missing or full. */
    static @Nullable FileSnapshot of(Path source, ByteBuf content, Path directory) {
        FileSnapshot snapshot = null;
        try {
            FileChannel channel = openNameless(directory);
            snapshot = new FileSnapshot(source, channel, new SendableFile(channel));
            for (int done = 0; done < content.writerIndex(); ) {
                done += content.getBytes(done, channel, done, content.writerIndex() - done);
            }
            return snapshot;
        } catch (IOException failed) {
            LOG.debug("static: cannot copy a file to {}: {}", directory, failed.toString());
            if (snapshot != null) {
                snapshot.close();
            }
            return null;
        }
    }

    private static FileChannel openNameless(Path directory) throws IOException {
        Path file = Files.createTempFile(directory, "millrace-snapshot-", "");
        try {
            return FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
        } finally {
            Files.delete(file);
        }
    }

    /** Whether it has exactly this content. Reading it also keeps it in the page cache. */
    boolean matches(ByteBuf content) {
        ByteBuf part = null;
        try {
            part = content.alloc().directBuffer(COMPARED_BYTES);
            if (channel.size() != content.writerIndex()) {
                return false;
            }
            for (int done = 0; done < content.writerIndex(); done += part.writerIndex()) {
                int bytes = part.clear().writeBytes(channel, done, COMPARED_BYTES);
                if (bytes <= 0 || !part.nioBuffer().equals(content.nioBuffer(done, bytes))) {
                    return false;
                }
            }
            return true;
        } catch (IOException | OutOfMemoryError failed) {
            return false;
        } finally {
            if (part != null) {
                part.release();
            }
        }
    }

    void close() {
        try {
            channel.close();
        } catch (IOException failed) {
            LOG.debug("static: close failed: {}", failed.toString());
        }
    }
}
