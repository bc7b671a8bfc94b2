package io.millrace.proxy.control.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class EventStreamTest {

    @Test
    void skipsHeartbeatsAndReturnsTheDataOfAnEvent() throws Exception {
        byte[] sent = ":\n\nid: 1\ndata: {}\n\n".getBytes(StandardCharsets.UTF_8);
        try (EventStream events = new EventStream(new ByteArrayInputStream(sent), Duration.ofMinutes(1))) {
            assertThat(events.nextOrNull()).isEqualTo("{}");
        }
    }

    @Test
    void silentStreamsDoNotHoldUpAnother() throws Exception {
        byte[] sent = "data: {}\n".getBytes(StandardCharsets.UTF_8);
        List<PipedOutputStream> nodes = new ArrayList<>();
        try (EventStream events = new EventStream(new ByteArrayInputStream(sent), Duration.ofSeconds(10))) {
            for (int i = 0; i < ForkJoinPool.getCommonPoolParallelism(); i++) {
                nodes.add(new PipedOutputStream());
                EventStream silent = new EventStream(new PipedInputStream(nodes.getLast()), Duration.ofMillis(20));
                assertThatThrownBy(silent::nextOrNull).isInstanceOf(CommandFailure.class);
            }

            assertThat(events.nextOrNull()).isEqualTo("{}");
        } finally {
            for (PipedOutputStream node : nodes) {
                node.close();
            }
        }
    }

    @Test
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aNodeThatFallsSilentIsGivenUp() throws Exception {
        try (PipedOutputStream node = new PipedOutputStream();
                EventStream events = new EventStream(new PipedInputStream(node), Duration.ofSeconds(1))) {
            node.write(":\n\n".getBytes(StandardCharsets.UTF_8));
            assertThatThrownBy(events::nextOrNull)
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageStartingWith("the node has been silent for 1 s");
        }
    }
}
