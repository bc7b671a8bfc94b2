package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.upgrade.WorkerLoad.Times;
import io.millrace.proxy.node.KernelFiles;
import io.millrace.proxy.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SuccessorThrottleTest {

    private static final long TICK_NANOS = 10_000_000;

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a core of its own, 0, 0, 0, 0",
        "light load, 20, 0, 0, 0",
        "a shared core, 75, 0, 50, 70",
        "other programs, 90, 90, 75, 85"
    })
    void pausesAsMuchAsTheWorstWorkerNeeds(String name, int waitPercent, int whilePaused, int least, int most) {
        Times idle = new Times(0, 0);
        ThrottleRule rule = new ThrottleRule(List.of(idle, idle), 0);
        long waitNanos = 0;
        boolean paused = false;
        int pausedTicks = 0;

        for (long now = TICK_NANOS; now <= 100 * TICK_NANOS; now += TICK_NANOS) {
            waitNanos += TICK_NANOS * (paused ? whilePaused : waitPercent) / 100;
            paused = rule.pauses(List.of(new Times(now - waitNanos, waitNanos), idle), now);
            pausedTicks += paused ? 1 : 0;
        }

        assertThat(pausedTicks).isBetween(least, most);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aPausedProcessIsResumedAtTheEnd() throws IOException {
        Process successor = new ProcessBuilder("cat").start();
        Path status = Path.of("/proc/" + successor.pid() + "/status");
        try {
            SuccessorThrottle throttle = new SuccessorThrottle(
                    successor::pid, () -> List.of(new Times(0, System.nanoTime())), Duration.ofMinutes(1));
            try (throttle) {
                Await.until("a pause", () -> KernelFiles.text(status).contains("(stopped)"));
            }

            assertThat(KernelFiles.text(status)).contains("State:").doesNotContain("(stopped)");
        } finally {
            successor.destroyForcibly();
        }
    }
}
