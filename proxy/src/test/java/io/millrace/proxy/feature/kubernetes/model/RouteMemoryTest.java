package io.millrace.proxy.feature.kubernetes.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.policy.PathForm;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RouteMemoryTest {

    private static final long MEASURED_BYTES_PER_HOST = 382;

    @Test
    void excludedHostsCountWithTheirIndex() throws Exception {
        List<String> hosts = IntStream.range(0, 100)
                .mapToObj(number -> "h" + number + ".test")
                .toList();

        assertThat(bytesOf(Map.of("not", Map.of("host", hosts)))).isGreaterThan(hosts.size() * MEASURED_BYTES_PER_HOST);
    }

    @Test
    void anExcludedExpressionCountsLikeAnyOther() throws Exception {
        Map<String, String> match = Map.of("host-regex", "a{50}");

        assertThat(bytesOf(Map.of("not", match))).isGreaterThanOrEqualTo(bytesOf(match));
    }

    private static long bytesOf(Map<String, ?> match) throws Exception {
        RouteMemory memory = new RouteMemory(true);
        memory.route(Map.of("match", match, "pool", "app"), PathForm.NORMALIZED);
        return memory.bytes();
    }
}
