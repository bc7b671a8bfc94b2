package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class KernelBuffersTest {

    @Test
    void onlySomeOpenSocketsEnlargeTheirReceiveBuffersForSpeed() throws Exception {
        assumeTrue(Epoll.isAvailable());
        try (Workers workers = new Workers(1, Transport.EPOLL, 1, 4)) {
            Worker worker = workers.all().get(0);
            worker.loop()
                    .submit(() -> {
                        receiveOnManySockets(worker);
                        return null;
                    })
                    .get();
        }
    }

    private static void receiveOnManySockets(Worker worker) throws IOException {
        List<NearbySocket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 33; i++) {
                sockets.add(new NearbySocket(worker));
                assertThat(sockets.get(i).growsAfterLargestReads()).isFalse();
                assertThat(sockets.get(i).growsAfterFastInput())
                        .as("socket %d", i)
                        .isEqualTo(i < 32);
            }
            assertThat(sockets.get(0).growsAfterFastInput()).isTrue();
            sockets.get(0).buffers.release();
            assertThat(sockets.get(32).growsAfterFastInput()).isTrue();
        } finally {
            for (NearbySocket socket : sockets) {
                socket.close();
            }
        }
    }

    /** Its round trip takes no time, and its receive buffer is as large as that needs. */
    private static final class NearbySocket extends Socket {
        final KernelBuffers buffers;

        NearbySocket(Worker worker) throws IOException {
            super(newSocketStream().intValue());
            setReceiveBufferSize(128 * 1024);
            buffers = new KernelBuffers(worker, new MemorySocket(), this);
        }

        boolean growsAfterLargestReads() throws IOException {
            for (int i = 0; i < 100; i++) {
                buffers.limitReceiveBuffer(KernelBuffers.CHECK_BYTES - 1 + EpollShare.RECEIVE_BYTES);
            }
            return getIntOpt(SocketInfo.SOL_SOCKET, KernelBuffers.SO_BUF_LOCK) == 0;
        }

        boolean growsAfterFastInput() throws IOException {
            buffers.limitReceiveBuffer(64 << 20);
            return getIntOpt(SocketInfo.SOL_SOCKET, KernelBuffers.SO_BUF_LOCK) == 0;
        }

        @Override
        public void getRawOpt(int level, int option, ByteBuffer out) throws IOException {
            if (level == TcpCounts.LEVEL_TCP) {
                out.put(new byte[out.remaining()]);
            } else {
                super.getRawOpt(level, option, out);
            }
        }
    }
}
