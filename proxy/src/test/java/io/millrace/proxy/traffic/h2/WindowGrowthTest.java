package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Workers;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WindowGrowthTest {

    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;
    private static final int INITIAL = 64 * KIB;
    private static final int FRAME = 16 * KIB;

    @AutoClose
    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);

    private final WindowGrowth growth =
            new WindowGrowth(workers.all().get(0).memory(), new Http2Limits(100, INITIAL, MIB, KIB, false, true));
    private long nowNanos;

    /** A peer that sends all that it may in each round trip. */
    private final class Sender {
        final Http2Stream stream = new Http2ConnectionTest.SilentStream();
        int credit = INITIAL;

        Sender() {
            stream.receiveWindow.reset(INITIAL);
        }

        /** Returns the most bytes under way in the last two rounds. */
        int run(int rounds, long roundMillis, int pieceBytes) {
            int sent = 0;
            for (int i = 0; i < rounds; i++) {
                sent = credit;
                credit = 0;
                assertThat(stream.receiveWindow.tryTake(sent)).isTrue();
                assertThat(stream.receiveWindow.tryTake(1)).isFalse();
                for (int left = sent; left > 0; left -= pieceBytes) {
                    int bytes = Math.min(left, pieceBytes);
                    nowNanos += TimeUnit.MILLISECONDS.toNanos(roundMillis) * bytes / sent;
                    credit += growth.giveBack(stream, bytes, nowNanos);
                }
                assertThat(credit).isPositive();
            }
            return Math.max(sent, credit);
        }

        int quickly() {
            return run(4, 200, FRAME);
        }
    }

    @Test
    void aWindowFollowsTheSpeedAtWhichItsDataIsPassedOn() {
        Sender sender = new Sender();

        assertThat(sender.quickly()).isBetween(2 * MIB, 4 * MIB);
        assertThat(sender.run(5, 200, Integer.MAX_VALUE)).as("after backlogs").isLessThanOrEqualTo(256 * KIB);
        assertThat(sender.quickly()).isBetween(2 * MIB, 4 * MIB);
        assertThat(sender.run(10, 10_000, FRAME)).isLessThanOrEqualTo(INITIAL);
    }

    @ParameterizedTest
    @CsvSource({"8, 1", "1024, 8"})
    void streamsShareWhatTheBudgetAndTheConnectionAllow(long budgetMib, int sharedMib) {
        workers.memory().limitBytes(budgetMib * MIB);
        for (int pass = 0; pass < 2; pass++) {
            List<Sender> senders = Stream.generate(Sender::new).limit(6).toList();

            assertThat(senders.stream().mapToInt(Sender::quickly).sum())
                    .isBetween(sharedMib * MIB / 2, sharedMib * MIB + 6 * INITIAL);
            senders.forEach(sender -> growth.onEnded(sender.stream));
        }
    }

    @Test
    void aBackendGetsWhatItsRoundTripNeeds() {
        growth.limitToRoundTrip(TimeUnit.MILLISECONDS.toNanos(8));
        assertThat(new Sender().quickly()).isBetween(500_000, 1_000_000);

        growth.limitToRoundTrip(TimeUnit.MICROSECONDS.toNanos(300));
        assertThat(new Sender().quickly()).isEqualTo(INITIAL);
    }
}
