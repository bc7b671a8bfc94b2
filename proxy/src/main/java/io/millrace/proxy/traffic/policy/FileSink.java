package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.net.socket.SendableFile;
import org.jspecify.annotations.NullMarked;

/** Sends a body straight from a file. Threading: the event loop, from within a {@link BodySource#read}. */
@NullMarked
public interface FileSink {

    /**
     * Ends the read by sending as much of a range as the kernel takes, and returns how much that was. The range must be
     * in the page cache. The response fails if the file ends before it.
     */
    int send(SendableFile file, long position, int bytes);

    /** Delays the next read until the kernel has transmitted all that was sent. Until then it reads the file's pages. */
    void awaitTransmitted();
}
