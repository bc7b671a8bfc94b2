package io.millrace.proxy.stats.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ReplyPatternTest {
    private final ReplyPattern pattern = new ReplyPattern();

    @Test
    void occasionalRepliesOfAOneWayProtocolTeachNothing() {
        for (int i = 0; i < 100; i++) {
            pattern.endedWithoutReply(true);
            pattern.replied(true);
        }
        assertThat(pattern.expectsReply(true)).isFalse();
    }

    @Test
    void aGreetingIsDueToASilentClientDespitePortProbes() {
        for (int i = 0; i < 8; i++) {
            pattern.endedWithoutReply(false);
            pattern.replied(false);
        }
        assertThat(pattern.expectsReply(false)).isTrue();
    }
}
