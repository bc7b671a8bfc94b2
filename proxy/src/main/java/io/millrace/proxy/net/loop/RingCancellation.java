package io.millrace.proxy.net.loop;

import io.netty.channel.IoEvent;
import io.netty.channel.IoHandler;
import io.netty.channel.IoRegistration;
import io.netty.channel.uring.IoUringIoHandle;
import io.netty.channel.uring.IoUringIoOps;
import org.jspecify.annotations.NullMarked;

/**
 * Cancels every pending operation of an io_uring ring. Netty waits for all of them when a loop ends, but can leave a
 * poll pending on a channel that it has closed. The loop would then never end.
 *
 * <p>Threading: the ring's loop.
 */
@NullMarked
final class RingCancellation {
    private static final byte ASYNC_CANCEL = 14;

    /** Needs Linux 5.19. Older kernels reject the operation, which changes nothing. */
    private static final int CANCEL_ANY = 1 << 2;

    private final IoRegistration registration;

    RingCancellation(IoHandler ring) {
        try {
            registration = ring.register(new IgnoredResults());
        } catch (Exception e) {
            throw new IllegalStateException("cannot register with a new io_uring ring", e);
        }
    }

    /** Takes effect when the ring next submits. */
    void cancelAll() {
        short none = 0;
        registration.submit(
                new IoUringIoOps(ASYNC_CANCEL, (byte) 0, none, -1, 0, 0, 0, CANCEL_ANY, 0L, none, none, 0, 0));
    }

    @SuppressWarnings("try")
    private static final class IgnoredResults implements IoUringIoHandle {
        @Override
        public void handle(IoRegistration registration, IoEvent result) {}

        @Override
        public void close() {}
    }
}
