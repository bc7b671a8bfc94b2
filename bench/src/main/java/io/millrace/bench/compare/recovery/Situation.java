package io.millrace.bench.compare.recovery;

import org.jspecify.annotations.NullMarked;

/** A pool, its clients and a fault that its health checks do not see. */
@NullMarked
public enum Situation {
    SLOW(0, "Slow primary, patient clients, small backup", 2, 1, 15, 10),
    FULL(1, "Full endpoints return 503 at once", 3, 1, 6, 3),
    ERRORS(2, "A zone returns only 500", 2, 2, 6, 3),
    STALLS(3, "A zone's bodies stall after the head", 2, 2, 6, 3),
    FIREWALL(4, "A firewall forgets the HTTP/2 backend connections", 2, 0, 6, 3),
    THRASHING(5, "A backend thrashes, and the peak ends", 1, 0, 5, 5);

    private final int network;
    private final String title;
    final int primaries;
    final int backups;
    final int usualPerSecond;
    final int patienceSeconds;

    Situation(int network, String title, int primaries, int backups, int usualPerSecond, int patienceSeconds) {
        this.network = network;
        this.title = title;
        this.primaries = primaries;
        this.backups = backups;
        this.usualPerSecond = usualPerSecond;
        this.patienceSeconds = patienceSeconds;
    }

    public String title() {
        return title;
    }

    /** How many copies run, each with other arrivals. Whether a backend collapses is a matter of chance. */
    public int pools() {
        return this == THRASHING ? 4 : 1;
    }

    /** As in {@code bench/peers/recovery-*}. Endpoints count from 1, and the listener has the address of the first. */
    String address(int pool, int endpoint) {
        return "127." + network + "." + pool + "." + endpoint;
    }
}
