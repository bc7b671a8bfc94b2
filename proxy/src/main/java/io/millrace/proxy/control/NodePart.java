package io.millrace.proxy.control;

import io.millrace.proxy.config.Config;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A part of a node that follows the configuration: listening sockets, logs, TLS, sessions and so on. A start and a
 * reload both prepare every part first, and commit only if all of them succeeded.
 *
 * <p>Threading: one thread at a time, never a worker.
 *
 * @param <T> what other parts need from this one to run the new configuration
 */
@NullMarked
public interface NodePart<T> extends AutoCloseable {

    /**
     * A prepared change. Exactly one of its two actions runs, once; neither may fail.
     *
     * @param commit switches to the new configuration and releases what only the old one used
     * @param abort releases what {@link #prepare} acquired
     */
    record Prepared<T>(@Nullable T value, Runnable commit, Runnable abort) {

        /** A change that has acquired nothing. */
        public static Prepared<Void> onCommit(Runnable commit) {
            return new Prepared<>(null, commit, () -> {});
        }
    }

    /**
     * Does everything that can fail (reads files, binds sockets) without affecting traffic. If it throws, it has
     * already released what it acquired.
     */
    Prepared<T> prepare(Config next) throws ConfigChangeException;

    /**
     * As {@link #prepare}, when only what a {@link ConfigExtension} adds has changed. It reads no file again, so that a
     * broken one cannot block the change.
     */
    Prepared<T> refresh(Config next) throws ConfigChangeException;

    /** Releases everything. Also called after a failed start, when nothing was committed. */
    @Override
    void close();
}
