package io.millrace.proxy.control.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.healthcheck.tier.FailbackProgress.Phase;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.control.decision.NodeCondition.PolicyHold;
import io.millrace.proxy.control.decision.NodeCondition.State;
import io.millrace.sessionsync.shared.NodeReports;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class NodeConditionTest {

    private static final NodeCondition SAMPLE = new NodeCondition(
            State.YIELDING,
            7,
            Set.of(1L),
            Set.of(1L),
            Map.of(2L, List.of(new FailbackProgress(1, 3_000, Phase.RAMP, TimeUnit.SECONDS.toNanos(5)))),
            Map.of(3L, new PolicyHold(true, Duration.ofSeconds(9)), 4L, new PolicyHold(false, null)),
            List.of(InetAddress.ofLiteral("192.0.2.10"), InetAddress.ofLiteral("2001:db8::10")));

    private static final String VERSION_1 = "0102" + "0000000000000007"
            + "0001" + "000000000000000101"
            + "0001" + "0000000000000002" + "010bb80300000005"
            + "0002" + "0000000000000003" + "0100000009" + "0000000000000004" + "00ffffffff";

    private static final String VERSION_2 =
            "02" + VERSION_1.substring(2) + "02" + "04c000020a" + "1020010db8000000000000000000000010";

    private static @Nullable NodeCondition decode(byte[] bytes) {
        return NodeCondition.decode(ByteBuffer.wrap(bytes));
    }

    @Test
    void writesVersion2AndReadsItWithWhatALaterVersionAppends() {
        assertThat(HexFormat.of().formatHex(SAMPLE.encode())).isEqualTo(VERSION_2);
        assertThat(decode(HexFormat.of().parseHex(VERSION_2))).isEqualTo(SAMPLE);
        assertThat(decode(HexFormat.of().parseHex("03" + VERSION_2.substring(2) + "ffff")))
                .isEqualTo(SAMPLE);
    }

    @Test
    void readsVersion1AsANodeWhoseAddressesAreUnknown() {
        NodeCondition read = decode(HexFormat.of().parseHex(VERSION_1));

        assertThat(read.mayHoldUnreported()).isTrue();
        assertThat(read).usingRecursiveComparison().ignoringFields("held").isEqualTo(SAMPLE);
    }

    @Test
    void aTruncatedReportIsRefusedAndADamagedOneIsRefusedOrWellFormed() {
        byte[] whole = SAMPLE.encode();
        for (int length = 0; length < whole.length; length++) {
            assertThat(decode(Arrays.copyOf(whole, length)))
                    .as("%d bytes", length)
                    .isNull();
        }
        for (long seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            byte[] damaged = whole.clone();
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
            NodeCondition read = decode(damaged);
            if (read != null) {
                assertThat(decode(read.encode())).as("seed %d", seed).isEqualTo(read);
            }
        }
    }

    @Test
    void theLongestReportFitsIntoOneMessage() {
        List<Long> ids =
                LongStream.range(0, 2L * NodeCondition.MAX_ITEMS).boxed().toList();
        NodeCondition large = new NodeCondition(
                State.READY,
                0,
                Set.copyOf(ids),
                Set.of(),
                ids.stream()
                        .collect(Collectors.toMap(
                                id -> id, id -> SAMPLE.failbacks().get(2L))),
                ids.stream().collect(Collectors.toMap(id -> id, id -> new PolicyHold(true, null))),
                List.of());

        assertThat(large.encode()).hasSizeLessThanOrEqualTo(NodeReports.MAX_BYTES);
        assertThat(decode(large.encode()).servedPools()).hasSize(7_331);
    }

    @Test
    void reportsAllPoolsOfTheLargestConfiguration() {
        Set<Long> pools =
                Set.copyOf(LongStream.range(0, ConfigSpec.MAX_POOLS).boxed().toList());
        NodeCondition large =
                new NodeCondition(NodeCondition.State.READY, 0, pools, pools, Map.of(), Map.of(), List.of());

        assertThat(decode(large.encode())).isEqualTo(large);
    }
}
