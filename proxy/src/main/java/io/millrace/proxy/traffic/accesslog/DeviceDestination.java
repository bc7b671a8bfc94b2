package io.millrace.proxy.traffic.accesslog;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.NullMarked;

/** A named pipe or a character device such as {@code /dev/null}. It is never created or rotated. */
@NullMarked
final class DeviceDestination implements Destination {
    private static final int TYPE_MASK = 0xf000;
    private static final int PIPE = 0x1000;
    private static final int CHARACTER_DEVICE = 0x2000;

    private final Path path;
    private volatile FileChannel channel;

    DeviceDestination(Path path) throws IOException {
        this.path = path;
        this.channel = open(path);
    }

    private static FileChannel open(Path path) throws IOException {
        return switch ((int) Files.getAttribute(path, "unix:mode") & TYPE_MASK) {
            // Opening it for reading too neither blocks until a reader comes nor fails writes while the reader
            // restarts.
            case PIPE -> FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
            case CHARACTER_DEVICE -> FileChannel.open(path, StandardOpenOption.WRITE);
            default ->
                throw new FileSystemException(
                        path.toString(),
                        null,
                        (Files.isDirectory(path) ? "is a directory" : "is a socket or a block device")
                                + " (expected: a file, a named pipe, a character device, or syslog+unix://" + path
                                + " for a syslog socket)");
        };
    }

    @Override
    public void write(ByteBuffer lines) throws IOException {
        while (lines.hasRemaining()) {
            channel.write(lines);
        }
    }

    @Override
    public void reopen() throws IOException {
        FileChannel previous = channel;
        channel = open(path);
        previous.close();
    }

    @Override
    public void close() {
        Closing.quietly(channel);
    }
}
