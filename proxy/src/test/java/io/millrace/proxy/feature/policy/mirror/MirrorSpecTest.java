package io.millrace.proxy.feature.policy.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ConfigReaderTest;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.spec.GuardSpecsTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code mirror}. */
final class MirrorSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mirror: { percent: 10 }                | 28 | missing key "pool"
            mirror: { pool: p }                    | 36 | serves the requests already
            mirror: { pool: q }                    | 36 | "q"
            mirror: { pool: m, percent: 101 }      | 48 | out of range
            mirror: { pool: m, percent: half }     | 48 | a number 0..100
            mirror: { pool: m, max-requests: 0 }   | 53 | out of range
            """)
    void reportsAMistakeOnceWithItsPosition(String keys, int column, String message) {
        assertThat(((ConfigReader.Invalid) ConfigReader.read("t.yaml", file(keys))).problems())
                .singleElement()
                .asString()
                .startsWith("t.yaml:7:" + column + ": ")
                .contains(message);
    }

    private static String file(String keys) {
        return GuardSpecsTest.file(keys).replace("pools: [", "pools: [ { name: m, endpoints: [ b:80 ] },");
    }

    @ParameterizedTest
    @CsvSource({"10, 10", "10%, 10", "0.5, 0.5", "0.07 %, 0.07", "0, 0", "100, 100"})
    void readsAPercentWithOrWithoutItsSign(String written, String explained) {
        Config config = ConfigReaderTest.valid(file("mirror: { pool: m, percent: " + written + " }"));

        assertThat(config.listeners().get(0).routes().get(0).policies().all())
                .extracting(PolicyConfig::describe)
                .containsExactly("mirror: " + explained + "% to pool m");
    }

    @Test
    void refusesAMirrorOfARouteThatForwardsNothing() {
        String file = file("mirror: { pool: m }").replace("{ pool: p, ", "{ respond: { status: 204 }, ");

        assertThat(ConfigReader.read("t.yaml", file).toString()).contains("mirror has no effect on respond");
    }
}
