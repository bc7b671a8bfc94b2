package io.millrace.bench.compare;

/**
 * How long and how hard everything is measured. It is written down with every run.
 *
 * @param rounds runs of each study and contender; medians are reported
 * @param seconds length of one run
 * @param warmupSeconds load before the first run, for each JVM and study; other programs get a tenth
 * @param connections connections of the load generator
 * @param rate requests per second of the studies at a fixed rate, 0 for each study's share of the peak rate
 * @param idleConnections how many connections the study of idle ones opens
 * @param accessLogs whether every proxy writes an access log
 * @param quotaPercent the share of a core that each proxy gets in the peak studies
 */
record Settings(
        int rounds,
        int seconds,
        int warmupSeconds,
        int connections,
        int rate,
        int idleConnections,
        boolean accessLogs,
        int quotaPercent) {

    int warmupSecondsOf(Contender contender) {
        return Math.max(1, contender.runsOnJvm() ? warmupSeconds : warmupSeconds / 10);
    }

    /** What a reader of the tables has to know of them. */
    @Override
    public String toString() {
        return connections + " connections, runs of " + seconds + " s after " + warmupSeconds
                + " s of warm-up, access logs "
                + (accessLogs ? "on" : "off (always on for production and varied requests)");
    }
}
