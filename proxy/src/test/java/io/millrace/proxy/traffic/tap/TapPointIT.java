package io.millrace.proxy.traffic.tap;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(CleanState.class)
final class TapPointIT implements TapPoint.Observer {

    @Test
    void boundsCapturesAndStepsAndFreesThemWithTheLastTap() throws Exception {
        try (TestNode node = TestNode.start(Setup.listener("web", "http", List.of())
                + Setup.pool(List.of(), Setup.zone("a", "primary", "127.0.0.1:9")))) {
            Pool pool = node.node().context().active().pools().get(0);
            node.node().context().workers().onEach(worker -> fill(TapPoint.of(worker), pool));
        }
    }

    private void fill(TapPoint taps, Pool pool) {
        taps.attach(this);
        Capture.Arrival arrival = new Capture.Arrival("web", Spoken.TCP, null, null, null);
        List<Timeline> open = Stream.generate(() -> taps.follow(new Capture(arrival, null, 0, false), null, () -> null))
                .limit(TapPoint.MAX_OPEN + 1)
                .toList();
        assertThat(open).filteredOn(each -> each.capture().closed()).containsExactly(open.get(0));

        Timeline polling = open.get(2);
        polling.waitFor("first_check", pool);
        polling.waitFor("first_check", pool);
        assertThat(polling.capture().steps()).hasSize(1);

        Timeline busy = open.get(1);
        for (int step = 1; step <= 100; step++) {
            busy.waitFor("wait " + step, pool);
        }
        assertThat(busy.capture().steps())
                .extracting(step -> step.report(0).kind())
                .hasSize(Capture.MAX_STEPS)
                .endsWith("wait 63", "wait 100");
        assertThat(busy.capture().omittedSteps()).isEqualTo(36);

        taps.detach(this);
        busy.waitFor("queue", pool);
        assertThat(taps.active()).isFalse();
        assertThat(busy.capture().steps()).isEmpty();
    }

    @Override
    public boolean wants(Capture capture) {
        return true;
    }

    @Override
    public boolean wantsHeaders() {
        return false;
    }

    @Override
    public long slowNanos() {
        return 0;
    }

    @Override
    public void report(Capture capture, Capture.State state, long nowNanos) {}
}
