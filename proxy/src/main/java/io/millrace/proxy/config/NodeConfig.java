package io.millrace.proxy.config;

import io.millrace.proxy.config.value.FileRef;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;

/**
 * What this process is called, where it stands and what it runs on.
 *
 * @param zone the zone this node stands in, null when not told
 * @param workers event loops, 0 = one per processor
 * @param shutdownDelay how long clients are served on after a stop was asked for, while the node says that it is not ready
 * @param shutdownGrace how long what runs may take to finish after that, 0 = not at all
 * @param memoryBudgetBytes what clients and backends can make it hold, 0 = derived from the limits of the process
 * @param prioritizeTraffic whether the admin API and JIT compiler threads get a lower CPU priority
 * @param stateDir where overrides and failback holds are stored, null if neither file nor environment names a place
 * @param stateDirOff whether the file also rules out the default of {@code millrace run}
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
        boolean stateDirOff,
        boolean batchEvents,
        FileRef cookieSecretFile,
        WarmUpMode warmUp) {

    /** Packages set it, so that an upgrade needs no change of the file. Empty means no state directory. */
    public static final String STATE_DIR_VARIABLE = "MILLRACE_STATE_DIR";

    public boolean hasSameStateDir(NodeConfig other) {
        return Objects.equals(stateDir, other.stateDir) && stateDirOff == other.stateDirOff;
    }
}
