package io.millrace.proxy.net.loop;

import io.netty.channel.Channel;
import io.netty.channel.IoEvent;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoRegistration;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.UnixChannel;
import io.netty.channel.uring.IoUringIoEvent;
import io.netty.channel.uring.IoUringIoHandle;
import io.netty.channel.uring.IoUringIoOps;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Cancels every pending operation of an io_uring ring. Netty waits for all of them when a loop ends, but can leave a
 * poll pending on a channel that it has closed. The loop would then never end.
 *
 * <p>Threading: the ring's loop.
 */
@NullMarked
final class RingCancellation implements IoHandlerContext {
    private static final byte ASYNC_CANCEL = 14;
    private static final byte CLOSE = 19;
    private static final int ECANCELED = 125;

    /** Needs Linux 5.19. Older kernels reject the operation, which changes nothing. */
    private static final int CANCEL_ANY = 1 << 2;

    private static final long LONGEST_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final IoHandler ring;
    private final IoRegistration registration;

    RingCancellation(IoHandler ring) {
        this.ring = ring;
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

    /** Polls for results until {@code done}, for 100 ms at most. Netty would drop the closes that are under way. */
    void awaitResults(BooleanSupplier done) {
        long endNanos = NanoClock.now() + LONGEST_WAIT_NANOS;
        while (!done.getAsBoolean() && NanoClock.now() - endNanos < 0) {
            ring.run(this);
        }
    }

    @Override
    public boolean canBlock() {
        return false;
    }

    @Override
    public long delayNanos(long currentTimeNanos) {
        return 0;
    }

    @Override
    public long deadlineNanos() {
        return -1;
    }

    /** {@link #cancelAll} can also hit the close of a channel. Netty does not repeat it, so the socket would leak. */
    static void closeIfCancelled(IoUringIoHandle handle, IoUringIoEvent result) {
        if (result.opcode() == CLOSE
                && result.res() == -ECANCELED
                && handle instanceof Channel.Unsafe unsafe
                && unsafe.voidPromise().channel() instanceof UnixChannel channel) {
            try {
                // The channel's own object counts as closed already.
                new FileDescriptor(channel.fd().intValue()).close();
            } catch (IOException ignored) {
                // The file descriptor is gone whatever close reports.
            }
        }
    }

    @SuppressWarnings("try")
    private static final class IgnoredResults implements IoUringIoHandle {
        @Override
        public void handle(IoRegistration registration, IoEvent result) {}

        @Override
        public void close() {}
    }
}
