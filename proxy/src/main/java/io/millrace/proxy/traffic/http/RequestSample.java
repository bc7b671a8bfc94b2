package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A uniform sample of one worker's recent requests, for the preview of a reload. It keeps the method, the host and the
 * path up to its first semicolon, after which session IDs stand; never the query or another header.
 *
 * <p>Threading: that worker. Limits: two periods of {@value #SLOTS} requests, {@value #SLOT_BYTES} bytes of each. A
 * request allocates nothing; at 100,000 requests a second about 40 are copied.
 */
@NullMarked
public final class RequestSample {
    static final int SLOTS = 256;
    static final int SLOT_BYTES = 256;

    private static final long FULL_PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** A period that has not filled its slots lasts this long. */
    private static final long LONGEST_PERIOD_NANOS = TimeUnit.MINUTES.toNanos(5);

    /**
     * One request.
     *
     * @param listener identifies the listener that it came to
     * @param cut whether the end of its path is missing
     * @param weight the number of requests that it stands for
     */
    public record SampledRequest(
            HttpCounters listener, String method, String host, String path, boolean cut, double weight) {}

    /** The reservoir of one period. A slot holds method, host and path, each followed by a space if it is complete. */
    private static final class Period {
        final byte[] text = new byte[SLOTS * SLOT_BYTES];
        final int[] lengths = new int[SLOTS];
        final HttpCounters[] listeners = new HttpCounters[SLOTS];
        long begunNanos;
        long seen;
        long nextTaken;
    }

    private final SplittableRandom random;
    private Period current = new Period();
    private Period earlier = new Period();

    RequestSample(SplittableRandom random) {
        this.random = random;
    }

    void offer(HttpCounters listener, RequestHead head, long nowNanos) {
        long ageNanos = nowNanos - current.begunNanos;
        if (current.seen == 0 || ageNanos >= (current.seen < SLOTS ? LONGEST_PERIOD_NANOS : FULL_PERIOD_NANOS)) {
            beginPeriod(nowNanos);
        }
        if (++current.seen >= current.nextTaken) {
            take(listener, head);
        }
    }

    private void beginPeriod(long nowNanos) {
        Period reused = earlier;
        earlier = current;
        current = reused;
        reused.begunNanos = nowNanos;
        reused.seen = 0;
        reused.nextTaken = 0;
    }

    private void take(HttpCounters listener, RequestHead head) {
        long seen = current.seen;
        int slot = seen <= SLOTS ? (int) seen - 1 : random.nextInt(SLOTS);
        if (seen >= SLOTS) {
            // Reservoir sampling takes none of the requests n+1..m with a chance of about (n/m)^SLOTS.
            current.nextTaken = 1 + (long) (seen * Math.pow(1 - random.nextDouble(), -1.0 / SLOTS));
        }
        current.listeners[slot] = listener;
        current.lengths[slot] = 0;
        append(slot, head.bytes(), head.methodStart(), head.methodEnd(), false);
        append(slot, head.bytes(), head.hostStart(), head.hostEnd(), false);
        append(slot, head.bytes(), head.pathStart(), head.pathEnd(), true);
    }

    private void append(int slot, byte[] bytes, int start, int end, boolean path) {
        for (int at = start; at <= end && current.lengths[slot] < SLOT_BYTES; at++) {
            byte octet = at < end ? bytes[at] : (byte) ' ';
            current.text[slot * SLOT_BYTES + current.lengths[slot]++] = octet;
            if (path && octet == ';') {
                return;
            }
        }
    }

    /** The requests of the periods that began within the last ten minutes. */
    public List<SampledRequest> recent(long nowNanos) {
        List<SampledRequest> requests = new ArrayList<>();
        for (Period period : List.of(earlier, current)) {
            long size = nowNanos - period.begunNanos > 2 * LONGEST_PERIOD_NANOS ? 0 : Math.min(SLOTS, period.seen);
            for (int slot = 0; slot < size; slot++) {
                String[] parts =
                        new String(period.text, slot * SLOT_BYTES, period.lengths[slot], ISO_8859_1).split(" ", -1);
                if (parts.length >= 3) {
                    requests.add(new SampledRequest(
                            period.listeners[slot],
                            parts[0],
                            parts[1],
                            parts[2],
                            parts.length == 3,
                            (double) period.seen / size));
                }
            }
        }
        return requests;
    }
}
