package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DescriptorsTest {

    @ParameterizedTest
    @ValueSource(ints = {256, 1_024, 4_096, 20_000, 1_048_576, Integer.MAX_VALUE})
    void connectionsIdleOnesAndProbesFitTheLimitTogether(int limit) {
        long taken = 2L * Descriptors.fittingConnections(limit)
                + Descriptors.idleUpstreams(limit)
                + Descriptors.probes(limit);
        assertThat(taken).isBetween(limit / 2L, limit - 64L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 64, 66})
    void aTinyLimitLeavesRoomForOneConnectionAndOneProbe(int limit) {
        assertThat(Descriptors.fittingConnections(limit)).isEqualTo(1);
        assertThat(Descriptors.probes(limit)).isEqualTo(1);
    }

    @Test
    void whatIsOpenAtTheStartIsNotGivenAway() throws IOException {
        int before = Descriptors.free(1_000_000);
        List<InputStream> open = new ArrayList<>();
        try {
            for (int i = 0; i < 100; i++) {
                open.add(Files.newInputStream(Path.of("/dev/null")));
            }
            assertThat(Descriptors.free(1_000_000)).isBetween(before - 150, before - 50);
            assertThat(Descriptors.free(1)).isZero();
        } finally {
            for (InputStream one : open) {
                one.close();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'Max open files            20000                20000                files     ', 20000",
        "'Max open files            1024                 524288               files     ', 1024",
        "'Max open files            9223372036854        unlimited            files     ', 2147483647",
        "'Max open files            unlimited            unlimited            files     ', 0",
        "'Max processes             127234               127234               processes ', 0",
        "'', 0"
    })
    void findsTheLimitInForceAmongThoseOfTheKernel(String line, int limit) {
        assertThat(Descriptors.softLimit(line)).isEqualTo(limit);
    }
}
