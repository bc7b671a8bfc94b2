package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.testing.Setup;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MemoryLimitsTest {
    private static final long MIB = 1024 * 1024;

    private static NodeConfig node(String keys) {
        String text = "node: { " + keys + " }\n" + Setup.http("127.0.0.1:1");
        return ((ConfigReader.Valid) ConfigReader.read("test.yaml", text))
                .config()
                .node();
    }

    @ParameterizedTest
    @CsvSource({
        // heap, direct, container, workers, budget
        "128,  128,  512,   4,   63",
        "128,  64,   512,   4,   47",
        "212,  128,  512,   2,   95",
        "400,  400,  512,   4,   127",
        "128,  128,  512,   256, 32",
        "8192, 8192, 99999, 32,  4088"
    })
    void theDefaultFollowsTheSmallestLimit(long heap, long direct, long container, int workers, long budget) {
        MemoryLimits limits = new MemoryLimits(heap * MIB, direct * MIB, container * MIB);
        assertThat(limits.budgetBytes(node("memory-budget: auto"), workers, 0) / MIB)
                .isEqualTo(budget);
    }

    @ParameterizedTest
    @CsvSource({"0, 95", "8, 87", "32, 63", "51, 63"})
    void theDefaultLeavesDirectMemoryToTheCache(long cache, long budget) {
        MemoryLimits limits = new MemoryLimits(212 * MIB, 128 * MIB, 512 * MIB).beside(cache * MIB);
        assertThat(limits.budgetBytes(node("memory-budget: auto"), 2, 0) / MIB).isEqualTo(budget);
    }

    @Test
    void aConfiguredBudgetMayExceedTwoGibibytes() {
        MemoryLimits limits = new MemoryLimits(16_384 * MIB, 16_384 * MIB, Long.MAX_VALUE);
        assertThat(limits.budgetBytes(node("memory-budget: 6GiB"), 4, 0)).isEqualTo(6144 * MIB);
    }

    @Test
    void aSmallHeapLimitsOnlyTheAutomaticNumberOfWorkers() {
        MemoryLimits limits = new MemoryLimits(128 * MIB, 128 * MIB, Long.MAX_VALUE);
        assertThat(limits.workers(node("workers: auto"), 8)).isEqualTo(8);
        assertThat(limits.workers(node("workers: auto"), 128)).isEqualTo(32);
        assertThat(limits.workers(node("workers: 64"), 128)).isEqualTo(64);
    }

    @ParameterizedTest
    @CsvSource({"0, 127", "64, 127", "100, 91", "150, 41", "250, 31"})
    void theDefaultIsWhatALargeConfigurationLeaves(long config, long budget) {
        MemoryLimits limits = new MemoryLimits(256 * MIB, 256 * MIB, Long.MAX_VALUE);
        assertThat(limits.budgetBytes(node("memory-budget: auto"), 4, config * MIB))
                .isEqualTo(budget * MIB);
    }
}
