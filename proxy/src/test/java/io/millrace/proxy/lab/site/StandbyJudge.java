package io.millrace.proxy.lab.site;

import static io.millrace.proxy.lab.site.StandbySite.DNS;
import static io.millrace.proxy.lab.site.StandbySite.PRIMARY;
import static io.millrace.proxy.lab.site.StandbySite.STANDBY;

import io.millrace.proxy.lab.site.History.Period;
import io.millrace.proxy.lab.site.Writes.Sent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Checks writes against the rules of manual failback. It infers holds from what clients saw, and asks no node. */
@NullMarked
record StandbyJudge(History history, Writes writes) {
    /** The time to store a hold or a failback, and for a peer to learn of it, on a busy machine. */
    static final long MOMENT_MILLIS = 2_000;

    /** The time for health checks to find a silent server: three timeouts of 1 s, and their intervals. */
    private static final long DETECTION_MILLIS = 6_000;

    /** The time for a server to be resolved, pass its checks and end an ejection. */
    private static final long RECOVERY_MILLIS = 4_000;

    /** A node stores the addresses of host names at most this often. */
    private static final long STORE_MILLIS = 10_000;

    private static final Kind[] OUTAGES = {Kind.DEAD, Kind.SILENT};
    private static final Kind[] STOPS = {Kind.KILL, Kind.COLD_START};

    /** The time in which a pool's primary must get nothing. It is open until a failback has ended it. */
    record Hold(long fromMillis, long untilMillis) {
        boolean covers(long millis) {
            return fromMillis <= millis && millis < untilMillis;
        }
    }

    /** One entry for each kind of fault, with its first and last example. */
    List<String> findings() {
        Map<String, List<String>> findings = new TreeMap<>();
        for (String pool : StandbySite.POOLS) {
            List<Hold> holds = holds(pool);
            findings.put(
                    "a write reached the held primary of " + pool,
                    texts(writes.received.stream()
                            .filter(write ->
                                    write.pool().equals(pool) && write.server().equals(PRIMARY))
                            .filter(write -> isHeld(holds, write.atMillis()))));
            findings.put(
                    "no event justifies a failed write to " + pool,
                    texts(sentTo(pool).filter(write -> !write.served() && !mayFail(write, holds))));
            findings.put(
                    "a write missed the primary of " + pool + " after a failback",
                    texts(history.of(pool, Kind.FAILBACK)
                            .flatMap(failback -> after(failback, pool))
                            .filter(write -> !write.result().equals(PRIMARY))));
        }
        return findings.entrySet().stream()
                .filter(each -> !each.getValue().isEmpty())
                .map(each -> Judge.describe(each.getKey(), each.getValue()))
                .toList();
    }

    private static List<String> texts(Stream<?> writes) {
        return writes.map(Object::toString).toList();
    }

    private Stream<Sent> sentTo(String pool) {
        return writes.sent.stream().filter(write -> write.pool().equals(pool));
    }

    List<Hold> holds(String pool) {
        List<Hold> holds = new ArrayList<>();
        long sinceMillis = 0;
        for (Period failback : history.of(pool, Kind.FAILBACK).toList()) {
            hold(pool, sinceMillis, failback.fromMillis()).forEach(holds::add);
            sinceMillis = failback.untilMillis() + MOMENT_MILLIS;
        }
        hold(pool, sinceMillis, Long.MAX_VALUE).forEach(holds::add);
        return holds;
    }

    /** A hold binds all nodes a moment after the standby has served a client, unless that node is killed first. */
    private Stream<Hold> hold(String pool, long sinceMillis, long untilMillis) {
        return sentTo(pool)
                .filter(write -> write.result().equals(STANDBY) && write.startMillis() >= sinceMillis)
                .filter(write ->
                        !history.had(write.node(), write.endMillis(), write.endMillis() + MOMENT_MILLIS, STOPS))
                .map(write -> new Hold(write.endMillis() + MOMENT_MILLIS, untilMillis))
                .filter(hold -> hold.fromMillis() < untilMillis)
                .min(Comparator.comparingLong(Hold::fromMillis))
                .stream();
    }

    static boolean isHeld(List<Hold> holds, long millis) {
        return holds.stream().anyMatch(hold -> hold.covers(millis));
    }

    /** The writes from a moment after the failback until the next event. */
    private Stream<Sent> after(Period failback, String pool) {
        long nextMillis = history.periods.stream()
                .filter(period -> period.kind() != Kind.FAILBACK && period.fromMillis() >= failback.untilMillis())
                .mapToLong(Period::fromMillis)
                .min()
                .orElse(Long.MAX_VALUE);
        return sentTo(pool)
                .filter(write -> write.startMillis() >= failback.untilMillis() + MOMENT_MILLIS
                        && write.endMillis() < nextMillis);
    }

    private boolean mayFail(Sent write, List<Hold> holds) {
        long startMillis = write.startMillis();
        long endMillis = write.endMillis();
        return history.had(write.node(), startMillis - MOMENT_MILLIS, endMillis, STOPS)
                || history.had(STANDBY, startMillis - RECOVERY_MILLIS, endMillis, OUTAGES)
                || history.had(write.node(), startMillis - RECOVERY_MILLIS, endMillis, Kind.WRONG_STANDBY)
                || (!isHeld(holds, startMillis) && meetsFailover(write))
                || history.of(DNS, Kind.SILENT)
                        .filter(silence -> silence.overlaps(startMillis - RECOVERY_MILLIS, endMillis))
                        .anyMatch(silence -> lacksAddresses(write, silence));
    }

    private boolean meetsFailover(Sent write) {
        return history.of(PRIMARY, OUTAGES)
                .anyMatch(outage -> outage.fromMillis() <= write.endMillis()
                        && write.startMillis() <= outage.fromMillis() + DETECTION_MILLIS);
    }

    /** A silent name server fails no write of a node that has the addresses, in memory or stored. */
    private boolean lacksAddresses(Sent write, Period silence) {
        return history.had(
                write.node(),
                silence.fromMillis() - STORE_MILLIS,
                write.endMillis(),
                Kind.COLD_START,
                Kind.WRONG_STANDBY);
    }
}
