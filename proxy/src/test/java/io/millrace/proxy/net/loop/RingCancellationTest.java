package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.testing.OpenDescriptors;
import io.netty.channel.IoEvent;
import io.netty.channel.IoRegistration;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.uring.IoUring;
import io.netty.channel.uring.IoUringDatagramChannel;
import io.netty.channel.uring.IoUringIoEvent;
import io.netty.channel.uring.IoUringIoHandle;
import io.netty.channel.uring.IoUringIoOps;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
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

    /** The cancellation races with each close, and wins only some of the races. */
    @Test
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aLoopThatEndsClosesItsSockets() throws Exception {
        assumeTrue(IoUring.isAvailable(), "io_uring");
        Set<String> sockets = new HashSet<>();
        for (int round = 0; round < 20; round++) {
            try (PromptLoops loops = new PromptLoops(1, "ring", Transport.IO_URING)) {
                for (int i = 0; i < 20; i++) {
                    IoUringDatagramChannel channel = new IoUringDatagramChannel();
                    int number = channel.fd().intValue();
                    sockets.add(number + " " + Files.readSymbolicLink(Path.of("/proc/self/fd/" + number)));
                    loops.next().register(channel).sync();
                    channel.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                            .sync();
                }
            }
        }
        assertThat(OpenDescriptors.now()).doesNotContainAnyElementsOf(sockets);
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
