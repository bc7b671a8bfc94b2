package io.millrace.proxy.traffic.listener;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Who begins a handshake, who has to wait for better times, and who gives way. */
class HandshakeQueueTest {

    private static final int LIMIT = 3;
    private static final long PATIENCE = HandshakeQueue.PATIENCE_NANOS;

    private final TlsCounters counters = new TlsCounters();
    private final HandshakeQueue queue = new HandshakeQueue(counters);
    private final List<String> ended = new ArrayList<>();

    private final class Handshake implements HandshakeQueue.Waiting {
        private final String name;

        Handshake(String name) {
            this.name = name;
        }

        @Override
        public void giveWay() {
            ended.add(name);
            queue.leave(this);
        }
    }

    private Handshake entered(String name, long nowNanos) {
        Handshake handshake = new Handshake(name);
        assertThat(queue.tryEnter(handshake, LIMIT, nowNanos)).as(name).isTrue();
        return handshake;
    }

    @Test
    void theOldestGivesWayOnceItsClientHasHadTimeToAnswer() {
        entered("a", -5);
        entered("b", 10);
        entered("c", 20);
        assertThat(queue.tryEnter(new Handshake("early"), LIMIT, PATIENCE - 6)).isFalse();
        assertThat(ended).isEmpty();

        entered("d", PATIENCE - 5);
        assertThat(ended).containsExactly("a");
        assertThat(queue.tryEnter(new Handshake("e"), LIMIT, PATIENCE)).isFalse();
        entered("f", PATIENCE + 10);
        assertThat(ended).containsExactly("a", "b");
        assertThat(counters.inProgress()).isEqualTo(LIMIT);
    }

    @Test
    void aHandshakeThatEndsMakesRoomOnce() {
        Handshake first = entered("a", 0);
        entered("b", 0);
        entered("c", 0);
        queue.leave(first);
        queue.leave(first);
        assertThat(counters.inProgress()).isEqualTo(LIMIT - 1);
        entered("d", 0);
        assertThat(queue.tryEnter(new Handshake("e"), LIMIT, 0)).isFalse();
    }

    @Test
    void whereOtherWorkersHaveAllPlacesNobodyGivesWay() {
        HandshakeQueue other = new HandshakeQueue(counters);
        for (int i = 0; i < LIMIT; i++) {
            assertThat(other.tryEnter(new Handshake("other"), LIMIT, 0)).isTrue();
        }
        assertThat(queue.tryEnter(new Handshake("a"), LIMIT, 2 * PATIENCE)).isFalse();
        assertThat(ended).isEmpty();
    }
}
