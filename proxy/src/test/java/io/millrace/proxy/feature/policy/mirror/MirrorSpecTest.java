package io.millrace.proxy.feature.policy.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ConfigReaderTest;
import io.millrace.proxy.config.GuardSpecsTest;
import io.millrace.proxy.config.PolicyConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code mirror}. */
final class MirrorSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mirror: { percent: 10 }                | 28 | missing key "pool"
            mirror: { pool: q }                    | 36 | "q"
            mirror: { pool: p, percent: 101 }      | 48 | out of range
            mirror: { pool: p, percent: half }     | 48 | a number 0..100
            mirror: { pool: p, max-requests: 0 }   | 53 | out of range
            """)
    void reportsAMistakeOnceWithItsPosition(String keys, int column, String message) {
        GuardSpecsTest.assertMistake(keys, column, message);
    }

    @ParameterizedTest
    @CsvSource({"10, 10", "10%, 10", "0.5, 0.5", "0.07 %, 0.07", "0, 0", "100, 100"})
    void readsAPercentWithOrWithoutItsSign(String written, String explained) {
        Config config = ConfigReaderTest.valid(GuardSpecsTest.file("mirror: { pool: p, percent: " + written + " }"));

        assertThat(config.listeners().get(0).routes().get(0).policies().all())
                .extracting(PolicyConfig::describe)
                .containsExactly("mirror: " + explained + "% to pool p");
    }

    @Test
    void refusesAMirrorOfARouteThatForwardsNothing() {
        String file = GuardSpecsTest.file("mirror: { pool: p }").replace("{ pool: p, ", "{ respond: { status: 204 }, ");

        assertThat(ConfigReader.read("t.yaml", file).toString()).contains("mirror has no effect on respond");
    }
}
