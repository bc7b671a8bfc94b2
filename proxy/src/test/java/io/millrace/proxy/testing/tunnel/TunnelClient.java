package io.millrace.proxy.testing.tunnel;

import io.millrace.proxy.testing.Ending;
import java.io.IOException;

/**
 * The client's end of a tunnel that begins as a WebSocket, over either version of HTTP.
 *
 * <p>Threading: one thread. Time: each read waits as long as those of {@code RawClient}.
 */
public interface TunnelClient extends AutoCloseable {

    /** Whether the opening was agreed to; the answer is awaited, and read as a whole when it is a refusal. */
    boolean agreed() throws IOException;

    /** The status of the answer, once {@link #agreed} has returned. */
    int status();

    void send(byte[] bytes) throws IOException;

    byte[] exactly(int length) throws IOException;

    /** Sends all of {@code bytes} and reads as many, both at the same time. */
    byte[] echo(byte[] bytes) throws IOException;

    /** Says that nothing more is sent. */
    void endOutput() throws IOException;

    /** Breaks off. */
    void reset() throws IOException;

    /** Reads and drops what still comes. */
    Ending ending() throws IOException;

    @Override
    void close() throws IOException;
}
