package io.millrace.proxy.net.transfer;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** The way to the successor. */
@NullMarked
@FunctionalInterface
public interface TransferSink {

    /** Returns when the kernel holds the message and its own copies of the descriptors. Threading: any thread but a worker. */
    void send(TransferMessage message) throws IOException;
}
