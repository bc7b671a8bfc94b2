package io.millrace.sessionsync.wire;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.Pace;
import java.util.Arrays;

/**
 * The body of a record of entries.
 *
 * <pre>
 *   length-of-header varint   header {table 8, bytes of a key 1, count varint, base milliseconds 6, ..}
 *   endpoints varint, 8 each  origins varint, 2 each
 *   entry: key   4 bytes: varint, the difference to the one before; the keys are sorted
 *                8, 16 bytes: as they are
 *          head  varint: milliseconds since base, 4 bits {voided, counter, ages, origin}
 *          endpoint varint: its place among the endpoints
 *          counter varint; ages 2 varint, the first one twice, and one more where the client has returned; origin varint:
 *          where the head says so
 * </pre>
 *
 * <p>A fresh session of IPv4 costs six or seven bytes: four of key in a thousand spread over all addresses, one or two of head, one
 * of endpoint. That the endpoints' names stand in each record costs eight bytes for each different one; in return no record depends
 * on another one, so that they may be lost and overtaken, and one is the same for every receiver.
 */
final class EntriesCodec {

    private static final int VOIDED = 1;
    private static final int COUNTER = 2;
    private static final int AGES = 4;
    private static final int ORIGIN = 8;
    private static final int HEAD_BITS = 4;
    private static final int MILLIS_BYTES = 6;
    private static final int INDEX_BITS = 12;
    private static final int MOST_AGE = 127;

    /** So many entries take as long here as a step in a table. */
    private static final int STEP = 4 * Pace.TABLE_STEP;

    private final Pace pace;
    private final Aliases endpoints = new Aliases();
    private final Aliases origins = new Aliases();
    private final long[] order = new long[Entries.CAPACITY];
    private final long[] endpointNames = new long[Entries.CAPACITY];
    private final long[] originNames = new long[Entries.CAPACITY];

    EntriesCodec(Pace pace) {
        this.pace = pace;
    }

    void write(Output out, long table, KeyKind kind, Entries entries) {
        long base = Long.MAX_VALUE;
        endpoints.clear();
        origins.clear();
        for (int i = 0; i < entries.size(); i++) {
            base = Math.min(base, HybridClock.millis(entries.version(i)));
            endpoints.alias(entries.endpoint(i));
            origins.alias(entries.origin(i));
        }
        out.u8(0);
        int header = out.size();
        out.fixed(table, 8);
        out.u8(kind.bytes());
        out.varint(entries.size());
        out.fixed(base, MILLIS_BYTES);
        out.patch1(header - 1, out.size() - header);
        names(out, endpoints, 8);
        names(out, origins, 2);
        sort(entries, kind.bytes() == 4);
        long before = 0;
        for (int i = 0; i < entries.size(); i++) {
            int index = (int) order[i] & (1 << INDEX_BITS) - 1;
            before = key(out, kind, entries, index, before);
            rest(out, entries, index, base);
            pace.onProgress(i, i + 1, STEP);
        }
    }

    /** Reads the table's name, with all its entries into {@code into}; {@code in} has failed where they are none. */
    long read(Input in, Entries into) {
        into.clear();
        int outer = in.enter(in.count(255));
        long table = in.fixed(8);
        int keyBytes = in.u8();
        int count = in.count(Entries.CAPACITY);
        long base = in.fixed(MILLIS_BYTES);
        in.leave(outer);
        if (keyBytes != 4 && keyBytes != 8 && keyBytes != 16) {
            in.fail();
        }
        int endpointCount = names(in, endpointNames, 8);
        int originCount = names(in, originNames, 2);
        long key = 0;
        for (int i = 0; i < count && !in.failed(); i++) {
            long hi = keyBytes == 16 ? in.fixed(8) : 0;
            key = keyBytes == 4 ? key + in.varint() : in.fixed(8);
            if (keyBytes == 4 && key >>> 32 != 0) {
                in.fail();
            }
            rest(in, into, hi, key, base, endpointCount, originCount);
            pace.onProgress(i, i + 1, STEP);
        }
        return table;
    }

    private void sort(Entries entries, boolean byKey) {
        for (int i = 0; i < entries.size(); i++) {
            order[i] = byKey ? entries.lo(i) << INDEX_BITS | i : i;
        }
        if (byKey) {
            Arrays.sort(order, 0, entries.size());
        }
    }

    private static long key(Output out, KeyKind kind, Entries entries, int index, long before) {
        long lo = entries.lo(index);
        if (kind.bytes() == 4) {
            out.varint(lo - before);
            return lo;
        }
        if (kind.wide()) {
            out.fixed(entries.hi(index), 8);
        }
        out.fixed(lo, 8);
        return lo;
    }

    private void rest(Output out, Entries entries, int index, long base) {
        long version = entries.version(index);
        int counter = HybridClock.counter(version);
        int origin = origins.alias(entries.origin(index));
        int seen = entries.seenAge(index) << 1 | (entries.returned(index) ? 1 : 0);
        boolean aged = seen != 0 || entries.bornAge(index) != 0;
        int flags = (entries.voided(index) ? VOIDED : 0)
                | (counter != 0 ? COUNTER : 0)
                | (aged ? AGES : 0)
                | (origin != 0 ? ORIGIN : 0);
        out.varint(HybridClock.millis(version) - base << HEAD_BITS | flags);
        out.varint(endpoints.alias(entries.endpoint(index)));
        if (counter != 0) {
            out.varint(counter);
        }
        if (aged) {
            out.varint(seen);
            out.varint(entries.bornAge(index));
        }
        if (origin != 0) {
            out.varint(origin);
        }
    }

    private void rest(Input in, Entries into, long hi, long lo, long base, int endpointCount, int originCount) {
        long head = in.varint();
        int endpoint = in.count(endpointCount - 1);
        int counter = (head & COUNTER) != 0 ? in.count(0xffff) : 0;
        int seen = (head & AGES) != 0 ? in.count(2 * MOST_AGE + 1) : 0;
        int bornAge = (head & AGES) != 0 ? in.count(MOST_AGE) : 0;
        int origin = (head & ORIGIN) != 0 ? in.count(originCount - 1) : 0;
        long millis = base + (head >>> HEAD_BITS);
        if (millis >>> 8 * MILLIS_BYTES - 1 != 0) {
            in.fail();
        }
        if (in.failed()) {
            return;
        }
        into.add(hi, lo, HybridClock.version(millis) + counter, endpointNames[endpoint]);
        into.describe((int) originNames[origin], (head & VOIDED) != 0, (seen & 1) != 0, seen >> 1, bornAge);
    }

    private static void names(Output out, Aliases names, int bytes) {
        out.varint(names.size());
        for (int i = 0; i < names.size(); i++) {
            out.fixed(names.value(i), bytes);
        }
    }

    private static int names(Input in, long[] into, int bytes) {
        int count = in.count(into.length);
        for (int i = 0; i < count && !in.failed(); i++) {
            into[i] = in.fixed(bytes);
        }
        return count;
    }
}
