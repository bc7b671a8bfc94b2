package io.millrace.proxy.config;

import io.millrace.proxy.config.value.FileRef;
import java.nio.file.Path;
import java.time.Duration;

/**
 * What this process is called, where it stands and what it runs on.
 *
 * @param zone the zone this node stands in, null when not told
 * @param workers event loops, 0 = one per processor
 * @param shutdownDelay how long clients are served on after a stop was asked for, while the node says that it is not ready
 * @param shutdownGrace how long what runs may take to finish after that, 0 = not at all
 * @param memoryBudgetBytes what clients and backends can make it hold, 0 = derived from the limits of the process
 * @param prioritizeTraffic whether the admin API and JIT compiler threads get a lower CPU priority
 * @param stateDir where overrides and failback holds are stored, null for nowhere
 * @param batchEvents whether a busy worker pauses briefly to handle more events for each wake-up
 * @param cookieSecretFile the secrets of sticky cookies that name no file, null for a generated secret
 */
public record NodeConfig(
        String name,
        String zone,
        int workers,
        Transport transport,
        Duration shutdownDelay,
        Duration shutdownGrace,
        long memoryBudgetBytes,
        boolean prioritizeTraffic,
        Path stateDir,
        boolean batchEvents,
        FileRef cookieSecretFile,
        WarmUpMode warmUp) {}
