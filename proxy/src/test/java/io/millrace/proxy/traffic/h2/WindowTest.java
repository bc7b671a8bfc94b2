package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class WindowTest {

    @Test
    void growsToTheLargestAndNotBeyond() {
        Window window = new Window();
        window.reset(1);
        assertThat(window.tryMove(Integer.MAX_VALUE)).isFalse();
        assertThat(window.bytes()).isEqualTo(1);
        assertThat(window.tryMove(Integer.MAX_VALUE - 1)).isTrue();
        assertThat(window.bytes()).isEqualTo(Integer.MAX_VALUE);
        assertThat(window.tryMove(1)).isFalse();
    }

    @Test
    void becomesNegativeWhenTheSettingShrinksAndIsPaidBack() {
        Window window = new Window();
        window.reset(65_535);
        window.take(60_000);
        assertThat(window.tryMove(-65_535)).isTrue();
        assertThat(window.bytes()).isEqualTo(-60_000);
        assertThat(window.tryMove(60_001)).isTrue();
        assertThat(window.bytes()).isEqualTo(1);
    }

    @Test
    void aReceiverTakesWhatItAllowedAndNoMore() {
        ReceiveWindow window = new ReceiveWindow();
        window.reset(100);
        assertThat(window.tryTake(101)).isFalse();
        assertThat(window.tryTake(100)).isTrue();
        assertThat(window.tryTake(1)).isFalse();
        assertThat(window.tryTake(0)).isTrue();
    }

    @Test
    void roomIsGivenBackInHalves() {
        ReceiveWindow window = new ReceiveWindow();
        window.reset(100);
        assertThat(window.tryTake(80)).isTrue();
        assertThat(window.giveBack(49)).isZero();
        assertThat(window.tryTake(21)).isFalse();
        assertThat(window.giveBack(1)).isEqualTo(50);
        assertThat(window.tryTake(70)).isTrue();
        assertThat(window.tryTake(1)).isFalse();
    }

    @Test
    void aPeerThatLearnsOfASmallerWindowLateIsNeverLeftWithoutRoom() {
        for (int seed = 0; seed < 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int lasting = random.nextInt(2, 70_000);
            Window sender = new Window();
            ReceiveWindow receiver = new ReceiveWindow();
            sender.reset(FrameType.DEFAULT_WINDOW_BYTES);
            receiver.reset(Math.max(FrameType.DEFAULT_WINDOW_BYTES, lasting), lasting);
            int learnsAt = random.nextInt(0, 5);
            for (int i = 0; i < 50; i++) {
                if (i == learnsAt) {
                    sender.tryMove(lasting - FrameType.DEFAULT_WINDOW_BYTES);
                }
                int bytes = Math.max(0, sender.bytes());
                sender.take(bytes);
                assertThat(receiver.tryTake(bytes)).as("seed " + seed).isTrue();
                sender.tryMove(receiver.giveBack(bytes));
            }
            assertThat(sender.bytes()).as("seed " + seed).isPositive();
        }
    }

    @Test
    void aSenderAndAReceiverNeverDisagree() {
        Window sender = new Window();
        ReceiveWindow receiver = new ReceiveWindow();
        sender.reset(1000);
        receiver.reset(1000);
        SplittableRandom random = new SplittableRandom(7);
        int held = 0;
        for (int i = 0; i < 10_000; i++) {
            int bytes = random.nextInt(0, Math.max(1, sender.bytes() + 1));
            sender.take(bytes);
            assertThat(receiver.tryTake(bytes)).isTrue();
            held += bytes;
            int consumed = random.nextInt(0, held + 1);
            held -= consumed;
            assertThat(sender.tryMove(receiver.giveBack(consumed))).isTrue();
            assertThat(sender.bytes()).isBetween(0, 1000);
        }
    }
}
