package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.backend.session.SessionSeat;
import io.millrace.proxy.backend.session.Sessions;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.AffinityConfig;
import io.millrace.proxy.config.AffinityConfig.OnDown;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.TableConfig;
import io.millrace.proxy.config.TableConfig.On;
import io.millrace.proxy.net.loop.RateLimit;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.sessionsync.key.Mix;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/**
 * The table of sessions by which clients of a pool stay with the endpoint that they were given: what they are recognised by, and which
 * endpoint a session means.
 *
 * <p>Threading: any; a seat is its worker's. Time: a look-up of an endpoint takes constant time and allocates nothing.
 */
public final class TableAffinity implements Affinity {

    /** How often a session is used while something goes on under it, in its idle time: soon enough to count as one whose client returned. */
    private static final int USES_IN_IDLE_TIME = 16;

    /** Tentative sessions of one node take a quarter of a table within its idle time: a flood to three nodes leaves room. */
    private static final int TENTATIVE_SHARE_DIVISOR = 4;

    /** Some 2 % of a core, and 200 kB/s to each peer. */
    private static final int MOST_TENTATIVE_PER_SECOND = 10_000;

    /*
     * Names of endpoints are hashes, so they are looked up by open addressing as they are. `slots` holds places, counted from 1, and is
     * never more than half full. Of endpoints with the same address the first one is meant.
     */
    private final long[] names;
    private final int[] slots;

    private final List<Endpoint> endpoints;
    private final On on;
    private final byte[] name;
    private final long useNanos;
    private final boolean endsWhatLasts;
    private final boolean failsWhenDown;
    private final SessionSeat[] seats;
    private final int tentativePerSecond;
    private final RateLimit tentative = new RateLimit();

    private TableAffinity(AffinityConfig config, SessionSeat[] seats, List<Endpoint> endpoints, long[] names) {
        TableConfig table = config.table();
        this.on = table.on();
        this.name = name(table);
        this.useNanos = table.idle().toNanos() / USES_IN_IDLE_TIME;
        this.endsWhatLasts = table.lifetime() != null;
        this.failsWhenDown = config.onDown() == OnDown.FAIL;
        this.seats = seats;
        this.endpoints = endpoints;
        this.tentativePerSecond = tentativePerSecond(table);
        this.names = names;
        this.slots = new int[Integer.highestOneBit(Math.max(1, names.length)) * 4];
        for (int place = 0; place < names.length; place++) {
            int slot = slot(names[place]);
            slots[slot] = slots[slot] == 0 ? place + 1 : slots[slot];
        }
    }

    /**
     * Null where the node has no table for the pool.
     *
     * @param earlier knows the endpoints that {@code diff} keeps; null if it keeps none
     */
    static TableAffinity ofOrNull(
            PoolConfig pool,
            Sessions sessions,
            List<Endpoint> endpoints,
            TableAffinity earlier,
            ListDiff diff,
            int workers) {
        SessionSeat[] seats = new SessionSeat[workers];
        for (int worker = 0; worker < workers; worker++) {
            seats[worker] = sessions.seatOrNull(pool.name(), worker);
            if (seats[worker] == null) {
                return null;
            }
        }
        long[] names = diff.carryLongs(
                earlier == null ? new long[0] : earlier.names,
                place -> Mix.endpoint(
                        pool.name(), endpoints.get(place).identity().hostAndPort()));
        return new TableAffinity(pool.affinity(), seats, endpoints, names);
    }

    private static int tentativePerSecond(TableConfig table) {
        long byRoom =
                table.size() / TENTATIVE_SHARE_DIVISOR * 1000L / table.idle().toMillis();
        return (int) Math.max(1, Math.min(byRoom, MOST_TENTATIVE_PER_SECOND));
    }

    private static byte[] name(TableConfig table) {
        if (table.name() == null) {
            return null;
        }
        String name = table.on() == On.HEADER ? table.name().toLowerCase(Locale.ROOT) : table.name();
        return name.getBytes(StandardCharsets.US_ASCII);
    }

    /* Where a name stands, or would. */
    private int slot(long endpoint) {
        int slot = (int) endpoint & slots.length - 1;
        while (slots[slot] != 0 && names[slots[slot] - 1] != endpoint) {
            slot = slot + 1 & slots.length - 1;
        }
        return slot;
    }

    /** What clients are recognised by. */
    public On on() {
        return on;
    }

    /** The name of the header, in lower case, of the cookie or of the query parameter. Ownership: shared, not to be changed. */
    public byte[] name() {
        return name;
    }

    @Override
    public boolean failsWhenDown() {
        return failsWhenDown;
    }

    /** After how long a session is used once more while something goes on under it. */
    long useNanos() {
        return useNanos;
    }

    /** Whether a session ends some time after it began, though something goes on under it. */
    boolean endsWhatLasts() {
        return endsWhatLasts;
    }

    /** Whether there may be one more session now for a client that may be forged. */
    boolean tryAdmitTentative(long nowNanos) {
        return tentative.tryTake(tentativePerSecond, nowNanos);
    }

    /** The part of {@code worker} in the table. */
    public SessionSeat seat(Worker worker) {
        return seats[worker.index()];
    }

    /** What sessions call the endpoint at {@code place}. */
    long nameOf(int place) {
        return names[place];
    }

    /** The endpoint that sessions call {@code name}; null when the pool does not have it. */
    Endpoint endpointOrNull(long name) {
        int place = slots[slot(name)] - 1;
        return place < 0 ? null : endpoints.get(place);
    }
}
