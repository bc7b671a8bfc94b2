package io.millrace.proxy.net.bandwidth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The shaper under a clock that moves in steps of 1 ms. */
class ShaperTest {
    private static final long MILLISECOND = 1_000_000;
    private static final long MBIT = 1_000_000;
    private static final int READ_BYTES = 32 * 1024;

    private final List<Sender> senders = new ArrayList<>();
    private Shaper shaper;
    private long nowNanos;
    private long tickNanos = Long.MAX_VALUE;

    /** Reads its next piece as soon as the last one has passed, as a socket does. */
    private final class Sender extends Shaper.Flow {
        private final int readBytes;
        private long leftBytes;
        private int heldBytes;
        private long sentBytes;
        private boolean waiting;

        Sender(int readBytes, long totalBytes) {
            this.readBytes = readBytes;
            this.leftBytes = totalBytes;
            senders.add(this);
        }

        void send() {
            while (!waiting && !done()) {
                if (heldBytes == 0) {
                    heldBytes = (int) Math.min(readBytes, leftBytes);
                    leftBytes -= heldBytes;
                }
                int wanted = heldBytes;
                int bytes = shaper.take(this, wanted, nowNanos);
                onGranted(bytes);
                waiting = bytes < wanted;
            }
        }

        boolean done() {
            return heldBytes == 0 && leftBytes == 0;
        }

        @Override
        void onGranted(int bytes) {
            heldBytes -= bytes;
            sentBytes += bytes;
            waiting = false;
        }

        @Override
        void startTicking(Shaper ticked) {
            tickNanos = nowNanos + Shaper.TICK_NANOS;
        }
    }

    private void start(long bitsPerSecond, int bulkSenders) {
        shaper = new Shaper(bitsPerSecond, nowNanos);
        for (int i = 0; i < bulkSenders; i++) {
            new Sender(i % 2 == 0 ? READ_BYTES : 16_393, Long.MAX_VALUE);
        }
    }

    private void run(int millis) {
        for (int i = 0; i < millis; i++) {
            nowNanos += MILLISECOND;
            if (nowNanos >= tickNanos) {
                tickNanos = shaper.tick(nowNanos) ? nowNanos + Shaper.TICK_NANOS : Long.MAX_VALUE;
            }
            senders.forEach(Sender::send);
        }
    }

    @ParameterizedTest
    @CsvSource({"100000, 1", "100000, 100", "10000000, 1", "10000000, 100", "10000000000, 1", "10000000000, 100"})
    void holdsTheRateFromTheFirstByte(long bitsPerSecond, int connections) {
        start(bitsPerSecond, connections);
        run(3000);
        assertThat(shaper.passedBytes()).isCloseTo(3 * bitsPerSecond / 8, withinPercentage(3));
    }

    @ParameterizedTest
    @CsvSource({"1000000, 2", "50000000, 100", "1000000000, 2", "1000000000, 30", "1000000000, 100"})
    void sharesEquallyWhateverTheSizeOfReads(long bitsPerSecond, int connections) {
        start(bitsPerSecond, connections);
        run(100);
        senders.forEach(sender -> sender.sentBytes = 0);
        run(5000);
        assertThat(senders)
                .allSatisfy(sender -> assertThat(sender.sentBytes)
                        .isCloseTo(5 * bitsPerSecond / 8 / connections, withinPercentage(10)));
    }

    @Test
    void aSmallResponseDoesNotWaitForARoundOfBulkTransfers() {
        start(MBIT, 100);
        run(2000);
        Sender small = new Sender(500, 500);
        run(20);
        assertThat(small.done()).isTrue();
    }

    @Test
    void newSmallConnectionsDoNotStarveABulkTransfer() {
        start(10 * MBIT, 1);
        for (int millis = 0; millis < 4000; millis++) {
            senders.removeIf(Sender::done);
            while (senders.size() < 10) {
                new Sender(4000, 4000);
            }
            run(1);
        }
        assertThat(senders.get(0).sentBytes).isBetween(5_000_000L / 20, 5_000_000L / 4);
    }

    @Test
    void aBulkTransferGetsWhatLightConnectionsLeave() {
        start(100 * MBIT, 1);
        for (int millis = 0; millis < 2000; millis++) {
            senders.removeIf(Sender::done);
            for (int i = 0; i < 10; i++) {
                new Sender(100, 100);
            }
            run(1);
        }
        assertThat(senders.get(0).sentBytes).isCloseTo(25_000_000L - 2_000_000, withinPercentage(3));
    }

    @Test
    void aLateTickLosesNothingAndIdleTimeSavesLittle() {
        start(8 * MBIT, 0);
        run(10_000);
        new Sender(READ_BYTES, Long.MAX_VALUE);
        run(1);
        assertThat(shaper.passedBytes()).isEqualTo(25_000);
        nowNanos += 80 * MILLISECOND;
        run(1);
        assertThat(shaper.passedBytes()).isCloseTo(106_000, withinPercentage(1));
    }

    @Test
    void aNewRateAppliesToWaitingConnections() {
        start(1000 * MBIT, 10);
        run(1000);
        shaper.rate(MBIT);
        long before = shaper.passedBytes();
        run(2000);
        assertThat(shaper.passedBytes() - before).isCloseTo(250_000, withinPercentage(3));
    }

    @Test
    void aLongTurnDoesNotCarryOverToAMuchLowerRate() {
        start(8000, 0);
        Sender sender = new Sender(READ_BYTES, READ_BYTES);
        run(100);
        shaper.rate(1000 * MBIT);
        run(100);
        assertThat(sender.done()).isTrue();

        shaper.rate(8000);
        sender.leftBytes = READ_BYTES;
        long before = shaper.passedBytes();
        run(1000);
        assertThat(shaper.passedBytes() - before).isBetween(1000L, 3000L);
    }

    @ParameterizedTest
    @CsvSource({"0, 5, 4000000, 0", "1, 5, 2000000, 2000000", "100, 5, 2000000, 2000000", "100, 1, 1600000, 2400000"})
    void datagramsGetAtLeastHalfAndAreDroppedAboveTheirShare(
            int connections, int datagramsEachMillisecond, long datagramBytes, long connectionBytes) {
        start(8 * MBIT, connections);
        long admitted = 0;
        for (int millis = 0; millis < 4000; millis++) {
            for (int i = 0; i < datagramsEachMillisecond; i++) {
                admitted += shaper.admitDatagram(400, nowNanos) ? 1 : 0;
            }
            run(1);
        }
        assertThat(400 * admitted).isCloseTo(datagramBytes, withinPercentage(3));
        assertThat(shaper.passedBytes() - 400 * admitted).isCloseTo(connectionBytes, withinPercentage(3));
        assertThat(shaper.droppedDatagrams()).isEqualTo(4000L * datagramsEachMillisecond - admitted);
    }

    @Test
    void aTimeoutIsExtendedByEachWaitOnce() {
        WaitClock waits = new WaitClock();
        assertThat(waits.takeExtensionNanos(100, 100)).isZero();
        waits.update(true, 110);
        waits.update(false, 140);
        assertThat(waits.takeExtensionNanos(100, 200)).isEqualTo(30);
        assertThat(waits.takeExtensionNanos(100, 230)).isZero();
        waits.update(true, 300);
        waits.update(false, 900);
        assertThat(waits.takeExtensionNanos(100, 1000))
                .as("a wait before the timeout began")
                .isZero();
        assertThat(waits.totalNanos(1000)).isEqualTo(630);
    }
}
