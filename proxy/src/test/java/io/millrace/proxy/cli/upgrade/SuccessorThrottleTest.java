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
        "saturated on a core of its own, 5, 0, 5, 0, 0, 0",
        "light load on a shared core, 50, 30, 0, 90, 0, 0",
        "busy on a shared core, 70, 0, 0, 45, 35, 45",
        "saturated on a shared core, 70, 0, 0, 0, 75, 85",
        "other programs, 90, 0, 90, 0, 75, 85"
    })
    void pausesAsMuchAsTheWorstWorkerNeeds(
            String name, int waitPercent, int sleepPercent, int pausedWait, int pausedSleep, int least, int most) {
        Times idle = new Times(0, 0);
        ThrottleRule rule = new ThrottleRule(List.of(idle, idle), 0);
        long waitNanos = 0;
        long sleepNanos = 0;
        boolean paused = false;
        int pausedTicks = 0;

        for (long now = TICK_NANOS; now <= 100 * TICK_NANOS; now += TICK_NANOS) {
            waitNanos += TICK_NANOS * (paused ? pausedWait : waitPercent) / 100;
            sleepNanos += TICK_NANOS * (paused ? pausedSleep : sleepPercent) / 100;
            paused = rule.pauses(List.of(new Times(now - waitNanos - sleepNanos, waitNanos), idle), now);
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
