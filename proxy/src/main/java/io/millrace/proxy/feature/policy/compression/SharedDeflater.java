package io.millrace.proxy.feature.policy.compression;

import java.util.zip.Deflater;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The zlib state that all responses of one worker take turns with. A deflater holds about 256 KiB of native memory, too much to
 * keep for each slow client. After a sync flush a deflate stream can go on with a fresh state, at the cost of its history.
 *
 * <p>Threading: its worker. Limits: one deflater for each compression level in use.
 */
@NullMarked
final class SharedDeflater implements AutoCloseable {

    private final @Nullable Deflater[] byLevel = new Deflater[Deflater.BEST_COMPRESSION + 1];
    private @Nullable GzipStream user;

    /** Returns the deflater as {@code stream} left it, or a fresh one if another stream has had a turn since. */
    Deflater take(GzipStream stream, int level) {
        Deflater deflater = byLevel[level];
        if (deflater == null) {
            deflater = new Deflater(level, true);
            byLevel[level] = deflater;
        }
        if (user != stream) {
            if (user != null) {
                user.drain();
            }
            user = stream;
            deflater.reset();
        }
        return deflater;
    }

    void release(GzipStream stream) {
        if (user == stream) {
            user = null;
        }
    }

    @Override
    public void close() {
        for (Deflater deflater : byLevel) {
            if (deflater != null) {
                deflater.end();
            }
        }
    }
}
