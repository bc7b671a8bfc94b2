package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Workers;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** In which order, and how far, the data of streams goes out through the windows. */
class Http2OutputTest {
    private static final int FRAME_BYTES = 16_384;

    /** What every connection begins with, all of which a first stream uses up. */
    private static final int FIRST_WINDOW_BYTES = 65_535;

    private static final int LARGE_BYTES = 1_000_000;

    @AutoClose
    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);

    private void onWorker(int windowOfStreams, Consumer<OutputPeer> test) throws Exception {
        workers.all()
                .get(0)
                .loop()
                .submit(() -> {
                    try (OutputPeer peer = new OutputPeer(workers.all().get(0), windowOfStreams)) {
                        test.accept(peer);
                    }
                })
                .get();
    }

    /** The connection's window is used up, and everything waits for more. */
    private static void useUp(OutputPeer peer, int stream) {
        peer.open(stream);
        peer.send(stream, FIRST_WINDOW_BYTES);
        peer.takeFrames();
    }

    @Test
    void thoseThatWaitForTheConnectionSendAFrameEachInTurn() throws Exception {
        onWorker(LARGE_BYTES, peer -> {
            useUp(peer, 1);
            for (int stream = 3; stream <= 7; stream += 2) {
                peer.open(stream);
                peer.send(stream, 5 * FRAME_BYTES);
            }
            assertThat(peer.takeFrames()).isEmpty();
            peer.window(0, 8 * FRAME_BYTES);
            assertThat(peer.takeFrames())
                    .containsExactly(
                            "3:16384", "5:16384", "7:16384", "3:16384", "5:16384", "7:16384", "3:16384", "5:16384");
            peer.window(0, 2 * FRAME_BYTES);
            assertThat(peer.takeFrames()).containsExactly("7:16384", "3:16384");
        });
    }

    @Test
    void aSmallAnswerWaitsForOneFrameOfALargeOneThatCameBeforeIt() throws Exception {
        onWorker(LARGE_BYTES, peer -> {
            useUp(peer, 1);
            peer.open(3);
            peer.send(3, 10 * FRAME_BYTES);
            peer.open(5);
            peer.send(5, 10);
            peer.end(5);
            peer.window(0, LARGE_BYTES);
            assertThat(peer.takeFrames()).startsWith("3:16384", "5:10.end", "3:16384");
        });
    }

    @Test
    void nobodyThatComesLaterPassesThoseThatWait() throws Exception {
        onWorker(LARGE_BYTES, peer -> {
            useUp(peer, 1);
            peer.open(3);
            peer.send(3, 10);
            peer.window(0, 5);
            peer.open(5);
            peer.send(5, 10);
            peer.window(0, 100);
            assertThat(peer.takeFrames()).containsExactly("3:5", "3:5", "5:10");
        });
    }

    @Test
    void whoLacksItsOwnWindowHoldsUpNobodyAndSendsWhenItOpens() throws Exception {
        onWorker(0, peer -> {
            peer.open(1);
            peer.send(1, 100);
            peer.open(3);
            peer.window(3, 50);
            peer.send(3, 20);
            assertThat(peer.takeFrames()).containsExactly("3:20");
            peer.window(1, 60);
            assertThat(peer.takeFrames()).containsExactly("1:60");
            peer.window(1, 60);
            assertThat(peer.takeFrames()).containsExactly("1:40");
        });
    }

    @Test
    void theEndFollowsWhatWaitsAndCostsNoFrameOfItsOwn() throws Exception {
        onWorker(0, peer -> {
            peer.open(1);
            peer.send(1, 30);
            peer.end(1);
            assertThat(peer.takeFrames()).isEmpty();
            peer.window(1, 10);
            assertThat(peer.takeFrames()).containsExactly("1:10");
            peer.window(1, 100);
            assertThat(peer.takeFrames()).containsExactly("1:20.end");
        });
    }

    @Test
    void anEndWithoutDataNeedsNoWindow() throws Exception {
        onWorker(0, peer -> {
            peer.open(1);
            peer.end(1);
            assertThat(peer.takeFrames()).containsExactly("1:0.end");
        });
    }

    @Test
    void trailersFollowWhatWaits() throws Exception {
        onWorker(0, peer -> {
            peer.open(1);
            peer.send(1, 30);
            peer.endWithTrailers(1);
            assertThat(peer.takeFrames()).isEmpty();
            peer.window(1, 100);
            assertThat(peer.takeFrames()).containsExactly("1:30", "1:fields.end");
        });
    }

    @Test
    void whoWasRefusedRoomIsToldOfItInItsTurn() throws Exception {
        onWorker(LARGE_BYTES, peer -> {
            useUp(peer, 1);
            peer.open(3);
            peer.open(5);
            assertThat(peer.writable(3)).isFalse();
            assertThat(peer.writable(5)).isFalse();
            assertThat(peer.takeTold()).isEmpty();
            peer.window(0, 100);
            assertThat(peer.takeTold()).containsExactly("3 writable", "5 writable");
            peer.window(0, 100);
            assertThat(peer.takeTold()).isEmpty();
        });
    }

    @Test
    void aStreamThatIsResetLeavesItsPlaceAndWhatItHeld() throws Exception {
        onWorker(LARGE_BYTES, peer -> {
            useUp(peer, 1);
            peer.open(3);
            peer.send(3, 5 * FRAME_BYTES);
            peer.open(5);
            peer.send(5, 10);
            peer.reset(3);
            assertThat(peer.unsentBytes(3)).isZero();
            peer.window(0, LARGE_BYTES);
            assertThat(peer.takeFrames()).containsExactly("5:10");
        });
    }

    @Test
    void aFrameIsNoLongerThanEveryPeerTakes() throws Exception {
        onWorker(LARGE_BYTES, peer -> {
            peer.open(1);
            peer.window(0, LARGE_BYTES);
            peer.send(1, 3 * FRAME_BYTES);
            assertThat(peer.takeFrames()).isEqualTo(Collections.nCopies(3, "1:16384"));
        });
    }

    @Test
    void theWindowsTakeEveryByteOnce() throws Exception {
        onWorker(LARGE_BYTES, peer -> {
            peer.open(1);
            peer.send(1, 100_000);
            assertThat(sum(peer.takeFrames())).isEqualTo(FIRST_WINDOW_BYTES);
            for (int left = 100_000 - FIRST_WINDOW_BYTES; left > 0; left -= 1000) {
                peer.window(0, 1000);
                assertThat(sum(peer.takeFrames())).isEqualTo(Math.min(1000, left));
            }
        });
    }

    @Test
    void windowsThatOpenAtTheSameTimeMakeOneFrame() throws Exception {
        onWorker(0, peer -> {
            peer.open(1);
            peer.send(1, LARGE_BYTES);
            peer.windows(1, 1, 2, 3);
            assertThat(peer.takeFrames()).containsExactly("1:6");
            peer.window(1, LARGE_BYTES);
            peer.takeFrames();
            peer.windows(0, 10, 20, 30);
            assertThat(peer.takeFrames()).containsExactly("1:60");
        });
    }

    @Test
    void whoOpensItsWindowByAByteEachTimeWhileMuchWaitsIsEndedAsAFlood() throws Exception {
        onWorker(0, peer -> {
            peer.open(1);
            peer.send(1, LARGE_BYTES);
            int opened = 0;
            while (opened < 2000 && peer.takeTold().isEmpty()) {
                peer.window(1, 1);
                opened++;
            }
            assertThat(opened).isBetween(1000, 1100);
        });
    }

    @Test
    void messagesOfAByteThatLeaveAsTheyAreEarnTheirWindows() throws Exception {
        onWorker(1, peer -> {
            peer.open(1);
            for (int i = 0; i < 5000; i++) {
                peer.send(1, 1);
                peer.window(1, 1);
                peer.window(0, 1);
            }
            assertThat(peer.takeTold()).isEmpty();
            assertThat(peer.takeFrames()).hasSize(5000);
        });
    }

    /** As clients do that open their windows by each frame they got, once more waits for them than their first windows held. */
    @Test
    void whoOpensItsWindowsByASmallMessageEachTimeIsNoFlood() throws Exception {
        onWorker(0, peer -> {
            peer.open(1);
            peer.send(1, LARGE_BYTES);
            for (int i = 0; i < 5000; i++) {
                peer.window(1, 16);
                peer.window(0, 16);
            }
            assertThat(peer.takeTold()).isEmpty();
            assertThat(peer.takeFrames()).hasSize(5000);
        });
    }

    private static int sum(List<String> frames) {
        return frames.stream()
                .mapToInt(frame -> Integer.parseInt(frame.substring(frame.indexOf(':') + 1)))
                .sum();
    }
}
