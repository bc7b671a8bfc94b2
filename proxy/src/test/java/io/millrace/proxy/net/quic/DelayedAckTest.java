package io.millrace.proxy.net.quic;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class DelayedAckTest {
    private final DelayedAck ack = new DelayedAck();

    @Test
    void waitsOnlyFromARequestUntilTheNextSend() {
        ack.onRead(100);
        assertThat(ack.waits()).isFalse();

        ack.onRequest();
        assertThat(ack.waits()).isTrue();

        ack.onSend();
        assertThat(ack.waits()).isFalse();
    }

    @Test
    void aNewRequestDoesNotDelayAResponseThatIsWrittenButNotSent() {
        ack.onRequest();
        ack.onUrgent();
        ack.onRequest();
        assertThat(ack.waits()).isFalse();

        ack.onSend();
        ack.onRequest();
        assertThat(ack.waits()).isTrue();
    }

    @Test
    void endsTheWaitBeforeAClientHasFilledItsInitialWindow() {
        for (int round = 0; round < 2; round++) {
            ack.onRequest();
            ack.onRead(DelayedAck.MAX_UNACKNOWLEDGED_BYTES);
            assertThat(ack.waits()).isTrue();

            ack.onRead(1);
            ack.onRequest();
            assertThat(ack.waits()).isFalse();
            ack.onSend();
        }
    }
}
