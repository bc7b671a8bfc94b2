package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class TurnsTest {

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final Turns turns = new Turns(channel.eventLoop());
    private final List<Integer> done = new ArrayList<>();

    private void pass(long nanos) {
        channel.advanceTimeBy(nanos, TimeUnit.NANOSECONDS);
        channel.runScheduledPendingTasks();
    }

    @Test
    void theFirstIsNotKeptWaitingAndTheOthersComeInTheirOrderWithAPauseBetween() {
        channel.freezeTime();
        for (int i = 0; i < 3; i++) {
            int number = i;
            turns.take(() -> done.add(number));
        }
        assertThat(done).containsExactly(0);
        pass(Turns.PAUSE_NANOS - 1);
        assertThat(done).containsExactly(0);
        pass(1);
        assertThat(done).containsExactly(0, 1);
        pass(Turns.PAUSE_NANOS);
        assertThat(done).containsExactly(0, 1, 2);
    }

    @Test
    void afterAPauseNobodyWaits() {
        channel.freezeTime();
        turns.take(() -> done.add(0));
        pass(Turns.PAUSE_NANOS);
        turns.take(() -> done.add(1));
        assertThat(done).containsExactly(0, 1);
    }
}
