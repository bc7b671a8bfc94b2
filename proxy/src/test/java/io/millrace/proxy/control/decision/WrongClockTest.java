package io.millrace.proxy.control.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Once a wrong clock is corrected, the later decision wins on every node. */
final class WrongClockTest {
    private static final RecordKey KEY = new RecordKey("example", "east");

    private volatile Instant now = Instant.parse("2027-01-01T00:00:00Z");
    private volatile Duration error = Duration.ZERO;

    @AutoClose
    private final Decisions a = open("a", new Clocks(() -> 0, () -> now.plus(error)));

    @AutoClose
    private final Decisions b = open("b", new Clocks(() -> 0, () -> now));

    private static Decisions open(String node, Clocks clocks) {
        Decisions decisions = new Decisions(node, "site", null, OnDemandThread.named("decisions"), clocks);
        decisions.open();
        return decisions;
    }

    private void write(Decisions node, OverrideScope scope, String value) {
        now = now.plusSeconds(1);
        node.write(scope, node.automatic("test"), List.of(Edit.set(KEY, value, null)));
    }

    private void replicate() {
        a.refreshAfter(() -> a.shared().records().merge(b.state().cluster().records()));
        b.refreshAfter(() -> b.shared().records().merge(a.state().cluster().records()));
    }

    private static String value(Decisions node) {
        return node.view().active(KEY).value();
    }

    @ParameterizedTest
    @ValueSource(ints = {-2, 2, 48, 9_000})
    void theClustersDecisionReplacesOneThatANodeTookWithAWrongClock(int hours) {
        write(b, OverrideScope.CLUSTER, "earlier");
        replicate();
        error = Duration.ofHours(hours);
        write(a, OverrideScope.NODE, "own");
        error = Duration.ZERO;
        replicate();
        assertThat(value(a)).isEqualTo("own");

        error = Duration.ofHours(hours);
        write(a, OverrideScope.NODE, "own again");
        error = Duration.ZERO;
        write(b, OverrideScope.CLUSTER, "later");
        replicate();
        assertThat(value(a)).isEqualTo("later");
    }

    @ParameterizedTest
    @ValueSource(ints = {-2, 2, 48, 9_000})
    void theLastDecisionWinsThoughItsNodeHasNotSeenTheOthers(int hours) {
        error = Duration.ofHours(hours);
        write(a, OverrideScope.CLUSTER, "wrong clock");
        replicate();
        error = Duration.ZERO;
        Random random = new Random(hours);
        for (int round = 0; round < 50; round++) {
            for (int i = random.nextInt(5); i > 0; i--) {
                OverrideScope scope = random.nextBoolean() ? OverrideScope.NODE : OverrideScope.CLUSTER;
                write(random.nextBoolean() ? a : b, scope, "earlier");
            }
            write(random.nextBoolean() ? a : b, OverrideScope.CLUSTER, "last " + round);
            replicate();
            assertThat(List.of(value(a), value(b))).containsOnly("last " + round);
        }
    }
}
