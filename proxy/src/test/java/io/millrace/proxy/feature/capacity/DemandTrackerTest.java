package io.millrace.proxy.feature.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.control.StateMessage;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DemandTrackerTest {
    private static final int MAX_BYTES = 100_000;

    private final DemandTracker a = new DemandTracker();
    private final DemandTracker b = new DemandTracker();
    private long seconds = 1_800_000_000;

    private static Workload requests(double rate) {
        return new Workload(rate, null, null);
    }

    private long nanos() {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    private void tick(DemandTracker node, String zone, double rate, DemandTracker... peers) {
        Map<String, ByteBuffer> messages = new HashMap<>();
        for (DemandTracker peer : peers) {
            messages.put("n" + messages.size(), ByteBuffer.wrap(peer.message(MAX_BYTES)));
        }
        Map<String, Workload> loads = rate == 0 ? Map.of() : Map.of("web", requests(rate));
        node.onTick(
                new DemandTracker.Tick(zone, loads, Set.of("web"), node.equals(a), messages, 1000 * seconds, nanos()));
    }

    private void run(int count, double rateOfA, double rateOfB) {
        for (int i = 0; i < count; i++) {
            seconds++;
            tick(a, "a", rateOfA, b);
            tick(b, "b", rateOfB, a);
        }
    }

    private static double peak(DemandTracker node) {
        return node.demand(Map.of()).pools().getOrDefault("web", Workload.ZERO).amountOrZero(Workload.Measure.REQUESTS);
    }

    private double peakOfEast() {
        return a.demand(Map.of()).addressPools().get("east").amountOrZero(Workload.Measure.REQUESTS);
    }

    @Test
    void aSuccessorHasThePeaksAndTheReports() {
        DemandTracker old = new DemandTracker();
        Workload load = new Workload(50.0, 5.0, null);
        old.report("east", "lb", load, 1_000);
        old.onTick(new DemandTracker.Tick("a", Map.of("web", load), Set.of("web"), true, Map.of(), 0, 0));
        StateMessage<DemandTracker.SavedDemand> kind = new StateMessage<>("demand", DemandTracker.SavedDemand.class);

        DemandTracker next = new DemandTracker();
        kind.receive(kind.of(old.save(MAX_BYTES)), saved -> next.inherit(saved, 0));

        assertThat(next.demand(Map.of()))
                .isEqualTo(old.demand(Map.of()))
                .isNotEqualTo(new DemandTracker().demand(Map.of()));
    }

    @Test
    void keepsAPeakForADayAndThenTheNextHighest() {
        run(5, 1000, 0);
        run(6, 0, 0);
        seconds += TimeUnit.HOURS.toSeconds(10);
        run(5, 300, 0);
        run(6, 0, 0);
        seconds += TimeUnit.HOURS.toSeconds(14) - 60;
        run(1, 0, 0);
        assertThat(peak(a)).isEqualTo(1000);

        seconds += TimeUnit.HOURS.toSeconds(2);
        run(1, 0, 0);
        assertThat(peak(a)).isEqualTo(300);

        seconds += TimeUnit.HOURS.toSeconds(10);
        run(1, 0, 0);
        assertThat(a.demand(Map.of()).pools()).isEmpty();
    }

    @Test
    void addsUpTheNodesOfAClusterAndKnowsTheirZones() {
        run(100, 300, 100);

        assertThat(peak(a)).isEqualTo(400).isEqualTo(peak(b));
        assertThat(a.nodes()).isEqualTo(2);
        assertThat(a.demand(Map.of()).nodeZones().get("web").get("a")).isCloseTo(0.75, within(0.01));
    }

    @Test
    void doesNotCountTrafficTwiceWhenItMovesToAnotherNode() {
        run(10, 1000, 0);
        for (int i = 0; i < 10; i++) {
            seconds++;
            tick(b, "b", i == 0 ? 0 : 1000, a);
        }

        assertThat(peak(b)).isEqualTo(1000);
    }

    @Test
    void aNewNodeLearnsThePeakAndAResetReachesAll() {
        run(5, 500, 0);
        run(6, 0, 0);
        DemandTracker joined = new DemandTracker();
        tick(joined, "", 0, a);
        assertThat(peak(joined)).isEqualTo(500);

        a.reset(1000 * seconds);
        run(2, 0, 0);
        assertThat(peak(a)).isZero().isEqualTo(peak(b));
    }

    @Test
    void addsUpBalancersOnceEachUntilTheirReportsExpire() {
        long until = nanos() + TimeUnit.SECONDS.toNanos(5);
        a.report("east", "lb1", requests(100), until);
        b.report("east", "lb1", requests(100), until);
        b.report("east", "lb2", requests(50), until);
        run(2, 0, 0);
        assertThat(a.demand(Map.of()).reported()).containsEntry("east", requests(150));

        run(5, 0, 0);
        assertThat(a.demand(Map.of()).reported()).isEmpty();
        assertThat(peakOfEast()).isEqualTo(150);
    }

    @Test
    void failedOverLoadIsNoPeakOfThePoolThatTookIt() {
        a.report("east", "lb1", requests(100), Long.MAX_VALUE);
        run(1, 0, 0);
        a.receivingFailover(Map.of("east", 30), nanos());
        a.report("east", "lb1", requests(900), Long.MAX_VALUE);
        run(40, 0, 0);
        assertThat(peakOfEast()).isEqualTo(100);

        run(10, 0, 0);
        assertThat(peakOfEast()).isEqualTo(900);
    }

    @Test
    void peaksSurviveARestart() {
        run(5, 500, 0);
        DemandTracker restarted = new DemandTracker();
        restarted.restore(a.stored(MAX_BYTES), 1000 * seconds);

        assertThat(peak(restarted)).isEqualTo(500);
    }

    @Test
    void aDamagedMessageIsIgnoredOrHoldsValidAmounts() {
        run(5, 500, 0);
        byte[] valid = a.message(MAX_BYTES);
        Random random = new Random(25);
        for (int i = 0; i < 2000; i++) {
            assertThat(DemandMessage.decode(Arrays.copyOf(valid, random.nextInt(valid.length))))
                    .isNull();
            byte[] changed = valid.clone();
            changed[random.nextInt(changed.length)] = (byte) random.nextInt();
            DemandMessage message = DemandMessage.decode(changed);
            if (message != null) {
                assertThat(message.peaks()).allMatch(peak -> peak.amount() >= 0 && Double.isFinite(peak.amount()));
            }
        }
    }
}
