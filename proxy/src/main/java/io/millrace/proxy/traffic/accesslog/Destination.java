package io.millrace.proxy.traffic.accesslog;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Where lines end up.
 *
 * <p>Threading: the sink's thread, but for {@link #close}, which any thread may call to end a write that hangs.
 */
interface Destination {

    /**
     * Whether lines may be given to it now; if not, they wait.
     *
     * <p>Errors: they wait too, and this says why.
     *
     * @param nowNanos of the monotonic clock
     */
    default boolean ready(long nowNanos) throws IOException {
        return true;
    }

    /**
     * Takes what is whole lines, or the rest of one and more.
     *
     * <p>Errors: what it has not taken of {@code lines} is to come first the next time. {@link LineLostException} when the last line that it has taken
     * went nowhere.
     */
    void write(ByteBuffer lines) throws IOException;

    /** All that there was for now is written. Errors: it goes on as before. */
    default void pause() throws IOException {}

    /** Begins anew, as with a file of the same name after somebody has moved the old one. Errors: as those of {@link #pause}. */
    default void reopen() throws IOException {}

    void close();
}
