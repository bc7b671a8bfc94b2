package io.millrace.proxy.feature.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.capacity.LearnedCapacity.Share;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class LearnedCapacityTest {
    private final LearnedCapacity learned = new LearnedCapacity();

    private static List<Share> share(String node, double perSecond, long atMillis) {
        return List.of(new Share(node, "web", perSecond, atMillis));
    }

    private static byte[] peer(double perSecond, long atMillis) {
        LearnedCapacity peer = new LearnedCapacity();
        share("b", perSecond, atMillis).forEach(peer::add);
        return peer.message("b", 10_000);
    }

    @Test
    void sharesOfOneSaturationAddUpAndOutliveTheirNodeForADay() {
        learned.update(share("a", 30, 5000), List.of(ByteBuffer.wrap(peer(10, 1000))), 0, 5000);
        LearnedCapacity restarted = new LearnedCapacity();
        restarted.update(List.of(), List.of(ByteBuffer.wrap(learned.message("a", 10_000))), 0, 86_400_000);
        assertThat(restarted.byEndpoint()).containsEntry("web", 40.0);
        restarted.expire(0, 86_405_000);
        assertThat(restarted.byEndpoint()).isEmpty();
    }

    @Test
    void aStandbyThatTakesOverDoesNotDoubleTheFigure() {
        learned.update(share("a", 41, 60_000), List.of(ByteBuffer.wrap(peer(40, 1000))), 0, 60_000);
        assertThat(learned.byEndpoint()).containsEntry("web", 41.0);
    }

    @Test
    void ignoresSharesFromBeforeAResetOrTheFutureAndUnreadableOnes() {
        byte[] otherVersion = peer(10, 3000);
        otherVersion[0] = 2;
        for (byte[] message : List.of(
                peer(10, 1000),
                peer(10, 900_000),
                peer(Double.NaN, 3000),
                otherVersion,
                Arrays.copyOf(peer(10, 3000), 12))) {
            learned.update(share("a", 30, 3000), List.of(ByteBuffer.wrap(message)), 2000, 3000);
            assertThat(learned.byEndpoint()).containsEntry("web", 30.0);
        }
    }
}
