package io.millrace.proxy.net.loop;

import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Numbers the connections that are listed. Each process starts at a random number, so that the ID from another node or
 * an earlier process matches nothing. IDs have 15 digits, which a JavaScript number holds exactly.
 */
@NullMarked
public final class ConnectionIds {

    /** The ID of a connection that has not been listed. */
    public static final long NONE = 0;

    private static final AtomicLong NEXT =
            new AtomicLong(new SecureRandom().nextLong(100_000_000_000_000L, 900_000_000_000_000L));

    private ConnectionIds() {}

    /** Returns {@code id}, or a new one in place of {@link #NONE}. */
    public static long assign(long id) {
        return id == NONE ? NEXT.getAndIncrement() : id;
    }
}
