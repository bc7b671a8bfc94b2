package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.IoEvent;
import io.netty.channel.IoRegistration;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.uring.IoUring;
import io.netty.channel.uring.IoUringIoEvent;
import io.netty.channel.uring.IoUringIoHandle;
import io.netty.channel.uring.IoUringIoOps;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class RingCancellationTest {
    private static final byte POLL_ADD = 6;
    private static final int POLLIN = 1;
    private static final int ECANCELED = 125;

    @Test
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aLoopEndsAlthoughAPollIsPending() throws Exception {
        assumeTrue(IoUring.isAvailable() && IoUring.isRegisterBufferRingSupported(), "io_uring of Linux 5.19");
        FileDescriptor[] pipe = FileDescriptor.pipe();
        ForgottenPoll poll = new ForgottenPoll();
        try (PromptLoops loops = new PromptLoops(1, "ring", Transport.IO_URING)) {
            IoRegistration registration = loops.next().register(poll).get();
            short none = 0;
            IoUringIoOps readable = new IoUringIoOps(
                    POLL_ADD, (byte) 0, none, pipe[0].intValue(), 0, 0, 0, POLLIN, 1L, none, none, 0, 0);
            loops.next().submit(() -> registration.submit(readable)).get();
        }
        assertThat(poll.result).isCompletedWithValue(-ECANCELED);
        pipe[0].close();
        pipe[1].close();
    }

    @SuppressWarnings("try")
    private static final class ForgottenPoll implements IoUringIoHandle {
        private final CompletableFuture<Integer> result = new CompletableFuture<>();

        @Override
        public void handle(IoRegistration registration, IoEvent event) {
            result.complete(((IoUringIoEvent) event).res());
        }

        @Override
        public void close() {}
    }
}
