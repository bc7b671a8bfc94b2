package io.millrace.proxy.traffic.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LineSinkTest {
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final LineFormat FORMAT = Records.format("%{status} %{target}");

    /** Keeps what it gets, when it may. */
    private static final class Shelf implements Destination {
        final StringBuffer got = new StringBuffer();
        final CountDownLatch closed = new CountDownLatch(1);
        volatile boolean ready = true;
        volatile boolean hanging;

        /** How many more bytes it takes. */
        final AtomicInteger room = new AtomicInteger(Integer.MAX_VALUE);

        /** A line with this is taken, and lost. */
        volatile String loses = "none";

        volatile int reopened;
        volatile Runnable onWrite = () -> {};
        volatile Runnable onPause = () -> {};

        @Override
        public boolean ready(long nowNanos) {
            return ready;
        }

        @Override
        public void write(ByteBuffer lines) throws IOException {
            if (hanging) {
                Await.passed(closed);
                throw new ClosedChannelException();
            }
            while (lines.hasRemaining()) {
                if (room.getAndUpdate(left -> Math.max(0, left - 1)) == 0) {
                    throw new IOException("no space left");
                }
                got.append((char) lines.get());
                int line = got.lastIndexOf(loses);
                if (line >= 0 && got.charAt(got.length() - 1) == '\n') {
                    got.setLength(got.lastIndexOf("\n", line) + 1);
                    throw new LineLostException(new IOException("broken pipe"));
                }
            }
            onWrite.run();
        }

        @Override
        public void pause() {
            onPause.run();
        }

        @Override
        public void reopen() {
            reopened++;
        }

        @Override
        public void close() {
            closed.countDown();
        }
    }

    private final Shelf shelf = new Shelf();

    private LineSink sink(int workers, int queueBytes) {
        return new LineSink("shelf", shelf, workers, queueBytes);
    }

    private static void write(LineSink sink, int worker, String target) {
        AccessLog log = new AccessLog("web", FORMAT, sink);
        AccessRecord record = Records.complete(FORMAT, "GET " + target + " HTTP/1.1\r\nHost: a\r\n\r\n");
        sink.pen(worker).write(log, record, Records.END_MILLIS);
    }

    @Test
    void linesOfAllWorkersComeToTheDestinationWhole() {
        LineSink sink = sink(3, 1024);
        for (int i = 0; i < 30; i++) {
            write(sink, i % 3, "/" + i % 3);
        }
        sink.close(GRACE_NANOS);
        assertThat(shelf.got.toString().lines()).hasSize(30).containsOnly("200 /0", "200 /1", "200 /2");
        assertThat(sink.lines().sum()).isEqualTo(30);
        assertThat(sink.dropped().sum()).isZero();
    }

    /** The line lies across the end of its worker's ring, and comes while one before it is being written. */
    @Test
    void aLineThatIsAddedMeanwhileIsNotTornByThoseOfOthers() {
        LineSink sink = sink(2, 64);
        shelf.onPause = () -> {
            shelf.onPause = () -> {};
            write(sink, 0, "/b");
            write(sink, 1, "/other");
            shelf.onWrite = () -> {
                shelf.onWrite = () -> {};
                write(sink, 0, "/" + "c".repeat(20));
            };
        };
        write(sink, 0, "/" + "a".repeat(40));
        Await.until("all lines", () -> sink.lines().sum() == 4);
        sink.close(GRACE_NANOS);
        assertThat(shelf.got.toString().lines())
                .containsExactly("200 /" + "a".repeat(40), "200 /b", "200 /other", "200 /" + "c".repeat(20));
    }

    @Test
    @ExpectedLog("access log shelf: does not take its last lines, which are lost")
    void aDestinationThatHangsCostsLinesAndNobodyWaits() {
        shelf.hanging = true;
        LineSink sink = sink(1, 1024);
        for (int i = 0; i < 1000; i++) {
            write(sink, 0, "/x");
        }
        assertThat(sink.dropped().sum()).isBetween(700L, 900L);
        sink.close(1);
        Await.until(
                "the rest is counted", () -> sink.lines().sum() + sink.dropped().sum() == 1000);
    }

    @Test
    void linesWaitForADestinationThatIsNotReady() {
        shelf.ready = false;
        LineSink sink = sink(1, 1024);
        write(sink, 0, "/early");
        shelf.ready = true;
        Await.until("the line", () -> shelf.got.toString().equals("200 /early\n"));
        sink.close(GRACE_NANOS);
    }

    @Test
    @ExpectedLog("access log shelf: no space left: lines wait, and are lost where they find no room")
    void linesWaitWhileADiskIsFullAndAreLostWhereTheyFindNoRoom() {
        shelf.room.set(0);
        LineSink sink = sink(1, 1024);
        for (int i = 0; i < 1000; i++) {
            write(sink, 0, "/x");
        }
        long dropped = sink.dropped().sum();
        assertThat(dropped).isBetween(700L, 900L);
        shelf.room.set(Integer.MAX_VALUE);
        Await.until("the rest", () -> sink.lines().sum() == 1000 - dropped);
        sink.close(GRACE_NANOS);
        assertThat(shelf.got.toString().lines()).hasSize(1000 - (int) dropped).containsOnly("200 /x");
    }

    @Test
    @ExpectedLog("access log shelf: no space left")
    void aLineThatWasCutGoesOnBeforeThoseOfOthers() {
        shelf.room.set(20);
        LineSink sink = sink(3, 1024);
        write(sink, 1, "/" + "a".repeat(40));
        Await.until("half of it", () -> shelf.got.length() == 20);
        write(sink, 0, "/b");
        write(sink, 2, "/c");
        shelf.room.set(Integer.MAX_VALUE);
        Await.until("all lines", () -> sink.lines().sum() == 3);
        sink.close(GRACE_NANOS);
        assertThat(shelf.got.toString().lines()).containsExactly("200 /" + "a".repeat(40), "200 /c", "200 /b");
        assertThat(sink.dropped().sum()).isZero();
    }

    @Test
    @ExpectedLog("access log shelf: broken pipe")
    void aConnectionThatBreaksCostsOneLine() {
        shelf.ready = false;
        shelf.loses = "/lost";
        LineSink sink = sink(1, 1024);
        write(sink, 0, "/before");
        write(sink, 0, "/lost");
        write(sink, 0, "/after");
        shelf.ready = true;
        Await.until("all are told of", () -> sink.lines().sum() + sink.dropped().sum() == 3);
        sink.close(GRACE_NANOS);
        assertThat(shelf.got).hasToString("200 /before\n200 /after\n");
        assertThat(sink.dropped().sum()).isEqualTo(1);
    }

    @Test
    @ExpectedLog("access log shelf: does not take its last lines, which are lost")
    void whatWaitsAtTheEndIsDroppedAndCounted() {
        shelf.ready = false;
        LineSink sink = sink(2, 1024);
        write(sink, 0, "/a");
        write(sink, 1, "/b");
        sink.close(GRACE_NANOS);
        assertThat(sink.dropped().sum()).isEqualTo(2);
    }

    @Test
    void whatAnybodyCanProvokeIsWrittenSparinglyAndLeavesRoomForTheRest() {
        LineSink sink = sink(1, 1 << 20);
        AccessLog log = new AccessLog("web", FORMAT, sink);
        AccessRecord record = Records.complete(FORMAT, "GET /flood HTTP/1.1\r\nHost: a\r\n\r\n");
        for (int i = 0; i < Pen.SPARING_LINES + 5; i++) {
            sink.pen(0).writeSparingly(log, record, Records.END_MILLIS);
        }
        write(sink, 0, "/other");
        sink.pen(0).writeSparingly(log, record, Records.END_MILLIS + 1000);
        sink.close(GRACE_NANOS);
        assertThat(sink.dropped().sum()).isEqualTo(5);
        assertThat(shelf.got.toString().lines()).hasSize(Pen.SPARING_LINES + 2).endsWith("200 /other", "200 /flood");
    }

    @Test
    void itReopensWhenAsked() {
        LineSink sink = sink(1, 1024);
        sink.reopen();
        Await.until("it has", () -> shelf.reopened == 1);
        sink.close(GRACE_NANOS);
        assertThat(shelf.closed.getCount()).isZero();
    }
}
