package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CannotCompare;
import picocli.CommandLine.Option;

/** The part of the command line that says how long and how hard to measure. */
final class SettingsOptions {
    @Option(names = "--rounds", description = "Runs of each study and contender.")
    private int rounds = 3;

    @Option(names = "--seconds", description = "Length of a run.")
    private int seconds = 6;

    @Option(names = "--warmup", description = "Seconds of load on each JVM before the first run of a study.")
    private int warmupSeconds = 15;

    @Option(names = "--connections", description = "Connections of the load generator.")
    private int connections = 64;

    @Option(
            names = "--rate",
            description = "Requests per second at a fixed rate; 0 for the study's share of the peak rate.")
    private int rate;

    @Option(names = "--idle-connections", description = "Connections of the study of idle ones.")
    private int idleConnections = 9000;

    @Option(names = "--quota", description = "Percent of a core for each proxy in the peak studies.")
    private int quotaPercent = 25;

    @Option(names = "--logs", description = "Whether every proxy writes an access log: ${COMPLETION-CANDIDATES}.")
    private Logs logs = Logs.off;

    /** Whether access logs are written; the names are those of the command line. */
    private enum Logs {
        off,
        on
    }

    Settings settings() {
        if (quotaPercent < 10 || quotaPercent > 100) {
            throw new CannotCompare("--quota: " + quotaPercent + " (expected: 10 to 100)");
        }
        return new Settings(
                rounds, seconds, warmupSeconds, connections, rate, idleConnections, logs == Logs.on, quotaPercent);
    }
}
