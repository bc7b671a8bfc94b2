package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The records of {@code direct} connections after the client's FIN. */
class ClosingFlowsTest {
    private static final int SELF = 1;
    private static final int PEER = 2;
    private static final int ROOM = 16;

    private long now;
    private final FakeKernel kernel = new FakeKernel(() -> now);
    private final FlowTracker tracker = new FlowTracker(
            new FlowLog.Budget(ROOM),
            kernel,
            kernel,
            SELF,
            () -> new FlowTracker.Limits(600_000, ROOM, true, true),
            keys -> {});

    private static Flow flow(int port, int endpoint, int ended) {
        return new Flow(
                FlowKey.of(new byte[] {10, 1, 1, 1}, port),
                Flow.endpoint(new byte[] {10, 2, 2, (byte) endpoint}, 80),
                0,
                ended);
    }

    @Test
    void aCopyOutlastsAMinuteOfSilenceAfterAPacketThatWasNotReported() throws IOException {
        Flow flow = flow(1, 1, Flow.CLIENT_FIN);
        tracker.merge(List.of(new FlowRecord(flow, 1, PEER, now)), 5, now);
        now += Policy.CLOSING_REPORT_MILLIS + 59_999;
        assertThat(kernel.flows()).containsExactly(flow);
        now++;
        assertThat(kernel.flows()).isEmpty();
    }

    @Test
    void aRepairLeavesALaterConnectionFromTheSamePortThatWasNotReported() throws IOException {
        kernel.packet(flow(1, 1, Flow.CLIENT_FIN), Policy.CLOSING_MILLIS);
        tracker.observe(now, now, record -> {});
        Flow later = flow(1, 2, Flow.CLIENT_FIN);
        kernel.packet(later, Policy.CLOSING_MILLIS);
        kernel.take();

        tracker.repair(now);

        assertThat(kernel.flows()).containsExactly(later);
    }

    @Test
    void quietOnesMakeRoomForOpenFlowsAndBusyOnesStay() throws IOException {
        tracker.merge(
                IntStream.range(0, ROOM)
                        .mapToObj(port -> new FlowRecord(flow(port, 1, Flow.CLIENT_FIN), 1, PEER, now, port == 0))
                        .toList(),
                5,
                now);
        now += 5_000;
        tracker.sweep(now);
        kernel.packet(flow(99, 1, Flow.OPEN), 600_000);
        tracker.observe(now, now, record -> {});

        assertThat(tracker.sweep(now).open()).isEqualTo(2);
        assertThat(kernel.flows()).hasSize(ROOM + 1);
    }
}
