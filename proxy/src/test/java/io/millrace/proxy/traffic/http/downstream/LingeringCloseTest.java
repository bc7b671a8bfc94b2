package io.millrace.proxy.traffic.http.downstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Allowance;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MemorySocket;
import io.netty.buffer.Unpooled;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How long an upload is discarded after the last response. The test fires the deadlines, each of which is 2 s. */
final class LingeringCloseTest {
    private static final byte[] MEBIBYTE = new byte[1 << 20];

    private final Workers workers = new Workers(1, Transport.NIO, 1, 0);
    private final Worker worker = workers.all().get(0);
    private final Allowance slots = new Allowance(1);
    private final LongAdder overflows = new LongAdder();

    @AfterEach
    void stop() {
        workers.close();
    }

    @Test
    void anUploadOfAnySizeIsDiscardedForThirtySeconds() {
        onWorker(() -> assertThat(new Connection().secondsUntilReset(4)).isEqualTo(30));
    }

    @Test
    void aClientThatSendsNothingGetsTwoSecondsAndOneThatPausesSix() {
        onWorker(() -> {
            assertThat(new Connection().secondsUntilReset(0)).isEqualTo(2);
            assertThat(new Connection().send(1).secondsUntilReset(0)).isEqualTo(6);
        });
    }

    @Test
    void withoutASlotTheShortLimitsApplyUntilOneIsFree() {
        onWorker(() -> {
            Connection holder = new Connection().send(1);
            assertThat(new Connection().secondsUntilReset(1)).isEqualTo(2);
            Connection large = new Connection().send(17);
            assertThat(large.socket.open()).isFalse();
            large.close.onClosed();
            assertThat(overflows.sum()).isEqualTo(2);

            holder.close.onClosed();
            assertThat(new Connection().secondsUntilReset(1)).isEqualTo(30);
        });
    }

    private void onWorker(Runnable test) {
        worker.submit(test).syncUninterruptibly();
    }

    private final class Connection {
        final MemorySocket socket = new MemorySocket();
        final LingeringClose close =
                new LingeringClose(worker, socket, false, new UploadDiscard(slots, overflows), () -> {});

        Connection() {
            close.begin();
        }

        Connection send(int mebibytes) {
            for (int i = 0; i < mebibytes; i++) {
                close.onData(Unpooled.wrappedBuffer(MEBIBYTE));
            }
            return this;
        }

        int secondsUntilReset(int mebibytesPerPeriod) {
            int seconds = 0;
            for (; socket.open() && seconds < 100; seconds += 2) {
                send(mebibytesPerPeriod);
                close.onDeadline();
            }
            close.onClosed();
            return seconds;
        }
    }
}
