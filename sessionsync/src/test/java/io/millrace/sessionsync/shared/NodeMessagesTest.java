package io.millrace.sessionsync.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NodeMessagesTest {
    private static SharedState state() {
        return new SharedState(new SharedState.Listener() {
            @Override
            public void onRecords() {}

            @Override
            public void onReports(int topic) {}
        });
    }

    @Test
    void aMessageReachesOnlyItsNodeAndTopicAndTheQueueIsBounded() {
        SharedState sender = state();
        SharedState receiver = state();
        SharedGossip receiving = new SharedGossip(receiver);
        List<String> received = new ArrayList<>();
        receiver.messages().listen(3, (from, content) -> received.add(from + Arrays.toString(content)));
        sender.messages().send("absent", 3, new byte[] {1});
        sender.messages().send("b", 4, new byte[] {2});
        IntStream.range(0, 1_000).forEach(i -> sender.messages().send("b", 3, new byte[] {7}));

        new SharedGossip(sender)
                .turn(
                        List.of(new Member("b", 1)),
                        true,
                        0,
                        (to, message) -> assertThat(receiving.onMessage(new Member("a", 1), message, 0))
                                .isTrue());

        assertThat(received).hasSize(254).containsOnly("a[7]");
    }
}
