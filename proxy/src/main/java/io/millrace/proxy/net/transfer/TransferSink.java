package io.millrace.proxy.net.transfer;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** The way to the successor. */
@NullMarked
@FunctionalInterface
public interface TransferSink {

    /** Returns when the kernel holds the message and its own copies of the descriptors. Threading: any thread but a worker. */
    void send(TransferMessage message) throws IOException;

    /** How much more memory the successor could take now before the kernel kills a process. */
    default long freeMemoryBytes() {
        return Long.MAX_VALUE;
    }
}
