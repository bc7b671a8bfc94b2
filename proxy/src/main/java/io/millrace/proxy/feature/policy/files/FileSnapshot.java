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
 * A copy of a hot file in an unlinked tmpfs file. It never changes, so one sendfile call can send it, without
 * the wait and the check before the last byte that a real file needs. Threading: it blocks, so on file threads.
 */
@NullMarked
record FileSnapshot(FileChannel channel, SendableFile sendable) {

    private static final Logger LOG = LoggerFactory.getLogger(FileSnapshot.class);
    private static final Path DIRECTORY = Path.of("/dev/shm");

    /** Returns null if the directory is missing or full. */
    static @Nullable FileSnapshot of(ByteBuf content) {
        FileSnapshot snapshot = null;
        try {
            FileChannel channel = openNameless();
            snapshot = new FileSnapshot(channel, new SendableFile(channel));
            for (int done = 0; done < content.writerIndex(); ) {
                done += content.getBytes(done, channel, done, content.writerIndex() - done);
            }
            return snapshot;
        } catch (IOException failed) {
            LOG.debug("static: cannot copy a file to {}: {}", DIRECTORY, failed.toString());
            if (snapshot != null) {
                snapshot.close();
            }
            return null;
        }
    }

    private static FileChannel openNameless() throws IOException {
        Path file = Files.createTempFile(DIRECTORY, "millrace-", "");
        try {
            return FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
        } finally {
            Files.delete(file);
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
