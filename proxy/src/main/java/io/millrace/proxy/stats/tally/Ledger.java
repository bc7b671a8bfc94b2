package io.millrace.proxy.stats.tally;

/**
 * The place where the reports of all workers are added to their tallies.
 *
 * <p>Threading: any thread but a worker, each of which has {@link Reports} of its own.
 */
public final class Ledger {

    private final Reports[] reports;

    /** @param onCrowded called by a worker that has told a lot since the last {@link #addUp}, which should come soon */
    public Ledger(int workers, Runnable onCrowded) {
        reports = new Reports[workers];
        for (int worker = 0; worker < workers; worker++) {
            reports[worker] = new Reports(onCrowded);
        }
    }

    public Reports reports(int worker) {
        return reports[worker];
    }

    /** Adds up all that was told before. Returns whether there was any traffic; the workers' own ticks are none. */
    public boolean addUp(long nowNanos) {
        boolean any = false;
        for (Reports each : reports) {
            any |= each.addUp(nowNanos);
        }
        return any;
    }

    /** Reports that found no room, and so are missing in tallies. */
    public long lost() {
        long lost = 0;
        for (Reports each : reports) {
            lost += each.lost();
        }
        return lost;
    }
}
