package io.millrace.proxy.testing;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps tests that change the host's addresses apart from browser tests in other JVMs of the same build. Chromium aborts
 * every request in flight when an address appears or disappears, even requests to loopback.
 */
public final class HostNetwork {
    private static final AtomicLong READERS = new AtomicLong();

    /** Stays open, because closing any channel of a file releases all locks that the process has on it. */
    private static @Nullable FileChannel file;

    private HostNetwork() {}

    /** Waits until no test changes the addresses, and keeps it so until the lock is closed. */
    public static FileLock keepUnchanged() throws IOException {
        // The locks of one JVM must not overlap, so each reader takes its own byte.
        return file().lock(READERS.getAndIncrement(), 1, true);
    }

    /** Waits until the caller may change the addresses, which it may until the lock is closed. */
    public static FileLock change() throws IOException {
        return file().lock();
    }

    private static synchronized FileChannel file() throws IOException {
        if (file == null) {
            file = FileChannel.open(
                    Path.of("target", "host-network.lock"),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE);
        }
        return file;
    }
}
