package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.Routing;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BucketsTest {
    private static final List<InetSocketAddress> MEMBERS = Stream.of("10.0.0.1", "10.0.0.2", "10.0.0.3", "fd00::1")
            .map(ip -> new InetSocketAddress(ip, 80))
            .toList();

    /** A failback in progress, and a spare lane. */
    private static final Routing ROUTING = new Routing(
            io.millrace.healthcheck.tier.Mode.NORMAL,
            List.of(
                    new Routing.Lane(0, 0.5, new int[] {0, 1}, new int[] {1, 3}),
                    new Routing.Lane(1, 0.5, new int[] {2}, new int[] {1}),
                    new Routing.Lane(2, 0, new int[] {3}, new int[] {1})));

    @Test
    void sharesFollowLanesAndWeights() {
        assertThat(Placement.of(ForwardingLab.NAT4, MEMBERS, ROUTING, false).shares())
                .isEqualTo(Map.of(MEMBERS.get(0), 0.125, MEMBERS.get(1), 0.375, MEMBERS.get(2), 0.5));
        assertThat(Placement.of(ForwardingLab.NAT4, MEMBERS, ROUTING, true).shares())
                .isEqualTo(Map.of(MEMBERS.get(0), 0.5, MEMBERS.get(2), 0.5));
    }

    @Test
    void theSessionsOfAHeldEndpointMoveEvenWhileChecksAreAwaited() {
        Routing waiting = new Routing(io.millrace.healthcheck.tier.Mode.RESERVE, List.of());
        waiting.pending().set(0, 2);
        waiting.held().set(0);

        Placement placement = Placement.of(ForwardingLab.NAT4, MEMBERS, waiting, false);

        assertThat(placement.keepers()).containsExactly(MEMBERS.get(1));
        assertThat(placement.unusable()).containsExactly(MEMBERS.get(2));
    }

    @Test
    void endpointsOfAnotherFamilyOrPortAreSkipped() {
        assertThat(Placement.of(ForwardingLab.NAT6, MEMBERS, ROUTING, false).shares())
                .containsOnlyKeys(MEMBERS.get(3));
        assertThat(Placement.of(ForwardingLab.DIRECT4, MEMBERS, ROUTING, false).shares())
                .isEmpty();
    }

    @Test
    void weightsHoldWithinOneBucketInAnyOrderAndARemovalMovesFewOthers() {
        Random random = new Random(1);
        for (int count : new int[] {2, 3, 10, 100, 1_000}) {
            List<Buckets.Share> shares = new ArrayList<>();
            IntStream.rangeClosed(1, count)
                    .forEach(value -> shares.add(new Buckets.Share(random.nextLong(), 1 + random.nextInt(4), value)));
            int[] buckets = Buckets.fill(shares);
            int[] counts = new int[count + 1];
            IntStream.of(buckets).forEach(value -> counts[value]++);
            double total = shares.stream().mapToDouble(Buckets.Share::weight).sum();
            assertThat(counts[0]).isZero();
            assertThat(shares)
                    .allMatch(share -> Math.abs(counts[share.value()] - share.weight() / total * Buckets.COUNT) <= 1);

            Collections.shuffle(shares, random);
            assertThat(Buckets.fill(shares)).isEqualTo(buckets);

            int removed = shares.remove(0).value();
            int[] after = Buckets.fill(shares);
            assertThat(IntStream.range(0, Buckets.COUNT)
                            .filter(i -> buckets[i] != removed && buckets[i] != after[i])
                            .count())
                    .as("%d endpoints", count)
                    .isLessThan(Buckets.COUNT / 20);
        }
    }
}
