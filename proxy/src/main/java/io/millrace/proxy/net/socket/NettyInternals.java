package io.millrace.proxy.net.socket;

import io.netty.channel.epoll.Epoll;
import java.lang.invoke.MethodHandles;
import org.jspecify.annotations.NullMarked;

/** A check of the private methods of Netty that sockets call, which would otherwise fail only under traffic. */
@NullMarked
public final class NettyInternals {
    private NettyInternals() {}

    /** Errors: a {@link LinkageError} names the method that this Netty lacks. */
    public static void link() {
        try {
            if (Epoll.isAvailable()) {
                MethodHandles.lookup().ensureInitialized(KeptCalls.class);
            }
        } catch (IllegalAccessException samePackage) {
            throw new AssertionError(samePackage);
        }
    }
}
