package io.millrace.proxy.testing.tunnel;

import io.millrace.proxy.testing.Ending;
import java.io.IOException;

/**
 * A backend whose tunnels begin as WebSockets, over either version of HTTP: each says {@value #HELLO} first, sends back what comes,
 * and says {@value #LAST} at the end of its input.
 *
 * <p>Threading: any thread.
 */
public interface TunnelBackend extends AutoCloseable {
    String HELLO = "hi ";
    String LAST = "last";

    String address();

    /** Answers openings from now on with 403. */
    void refuses();

    /** Answers openings from now on when {@link #agree} is called. */
    void waits();

    /** Agrees to the opening that waits. */
    void agree();

    /** Openings that have come. */
    int asked();

    /** What came through the tunnel. */
    String received(int tunnel);

    /** Says that nothing more is sent. */
    void endOutput(int tunnel) throws IOException;

    /** Breaks off. */
    void reset(int tunnel) throws IOException;

    /** How the tunnel's input ended; null while it has not. */
    Ending endingOrNull(int tunnel);

    @Override
    void close() throws IOException;
}
