package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Reads and changes the sets and maps in the table of a service. Netlink is used because it needs no new process. */
@NullMarked
final class NftTable {
    private static final int SUBSYSTEM = 10;
    private static final int BATCH_BEGIN = 0x10;
    private static final int BATCH_END = 0x11;
    private static final int GET_TABLE = 0xa01;
    private static final int GET_RULE = 0xa07;
    private static final int NEW_ELEMENTS = 0xa0c;
    private static final int GET_ELEMENTS = 0xa0d;
    private static final int DELETE_ELEMENTS = 0xa0e;

    // Attribute types from linux/netfilter/nf_tables.h.
    private static final int TABLE = 1;
    private static final int TABLE_HANDLE = 4;
    private static final int SET = 2;
    private static final int ELEMENTS = 3;
    private static final int ITEM = 1;
    private static final int KEY = 1;
    private static final int DATA = 2;
    private static final int TIMEOUT = 4;
    private static final int EXPIRATION = 5;
    private static final int EXPRESSION = 7;
    private static final int VALUE = 1;
    private static final int BYTES = 1;
    private static final int PACKETS = 2;

    private static final int ELEMENTS_PER_TRANSACTION = 1_000;
    private static final int ATTEMPTS = 4;
    private static final byte[] NO_DATA = {};

    /** An element of a set or map. {@code millis} is the time that it has left, or 0 for no timeout. */
    @SuppressWarnings("ArrayRecordComponent")
    record Element(byte[] key, byte[] data, long millis, long packets, long bytes) {
        Element(byte[] key, byte[] data, long millis) {
            this(key, data, millis, 0, 0);
        }

        Element(byte[] key, long millis) {
            this(key, NO_DATA, millis);
        }
    }

    /** Changes when another program removes, empties or replaces the table. */
    record Fingerprint(long handle, int rules) {}

    private final Netlink netlink;
    private final Service service;
    private final String name;

    NftTable(Netlink netlink, Service service) {
        this.netlink = netlink;
        this.service = service;
        this.name = service.table();
    }

    /** Marks and bucket numbers are in host byte order. */
    static byte[] bytes(int number) {
        return ByteBuffer.allocate(4)
                .order(ByteOrder.nativeOrder())
                .putInt(number)
                .array();
    }

    static int number(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder()).getInt();
    }

    Fingerprint fingerprint() throws IOException {
        long[] handle = {0};
        int[] rules = {0};
        netlink.each(
                List.of(name),
                (out, table) -> out.message(GET_TABLE, 0, service).text(TABLE, table),
                Netlink.ENOENT,
                reply -> handle[0] = reply.get(TABLE_HANDLE).number());
        netlink.each(
                List.of(name),
                (out, table) ->
                        out.message(GET_RULE, NetlinkRequest.DUMP, service).text(TABLE, table),
                Netlink.ENOENT,
                reply -> rules[0]++);
        return new Fingerprint(handle[0], rules[0]);
    }

    List<Element> list(String set) throws IOException {
        return list(set, Ruleset.MAX_ELEMENTS);
    }

    /** Stops soon after {@code enough}. The kernel's time for a dump grows with the square of its length. */
    List<Element> list(String set, int enough) throws IOException {
        List<Element> found = new ArrayList<>();
        netlink.call(
                out -> out.message(GET_ELEMENTS, NetlinkRequest.DUMP, service)
                        .text(TABLE, name)
                        .text(SET, set),
                reply -> {
                    read(reply, found);
                    return found.size() < enough;
                });
        return found;
    }

    /** Those of the elements that exist, with their current values. */
    List<Element> find(String set, List<Element> wanted) throws IOException {
        List<Element> found = new ArrayList<>();
        netlink.each(
                wanted,
                (out, element) -> write(out, GET_ELEMENTS, set, List.of(element)),
                Netlink.ENOENT,
                reply -> read(reply, found));
        return found;
    }

    /** Leaves an element that exists as it is. */
    void add(String set, List<Element> elements) throws IOException {
        change(set, elements, NEW_ELEMENTS);
    }

    /** Skips an element that does not exist. A packet finds either the old value or the new one. */
    void replace(String set, List<Element> elements) throws IOException {
        change(set, elements, DELETE_ELEMENTS, NEW_ELEMENTS);
    }

    /** Skips an element that does not exist. */
    void delete(String set, List<Element> elements) throws IOException {
        change(set, elements, DELETE_ELEMENTS);
    }

    /** Like {@link #delete}, for a set in which many may be gone: adding them first avoids a failed transaction. */
    void discard(String set, List<Element> elements) throws IOException {
        for (List<Element> chunk : Netlink.chunks(elements, ELEMENTS_PER_TRANSACTION)) {
            try {
                commit(set, chunk, NEW_ELEMENTS, DELETE_ELEMENTS);
            } catch (Netlink.KernelException changedOrFull) {
                delete(set, filter(set, chunk, true));
            }
        }
    }

    /* Packets and timeouts change the sets too, and one conflict fails a whole transaction. */
    private void change(String set, List<Element> elements, int... steps) throws IOException {
        for (List<Element> chunk : Netlink.chunks(elements, ELEMENTS_PER_TRANSACTION)) {
            List<Element> left = chunk;
            for (int attempt = 1; !left.isEmpty(); attempt++) {
                try {
                    commit(set, left, steps);
                    break;
                } catch (Netlink.KernelException e) {
                    if (attempt == ATTEMPTS
                            || !Set.of(Netlink.ENOENT, Netlink.EEXIST, Netlink.EBUSY)
                                    .contains(e.errno)) {
                        throw e;
                    }
                    left = filter(set, left, steps[0] == DELETE_ELEMENTS);
                }
            }
        }
    }

    private List<Element> filter(String set, List<Element> elements, boolean existing) throws IOException {
        Set<ByteBuffer> found = new HashSet<>();
        find(set, elements).forEach(element -> found.add(ByteBuffer.wrap(element.key())));
        return elements.stream()
                .filter(element -> found.remove(ByteBuffer.wrap(element.key())) == existing)
                .toList();
    }

    private void commit(String set, List<Element> elements, int... steps) throws IOException {
        netlink.call(
                out -> {
                    out.message(BATCH_BEGIN, 0, 0, SUBSYSTEM);
                    for (int step : steps) {
                        write(out, step, set, elements);
                    }
                    out.message(BATCH_END, 0, 0, SUBSYSTEM);
                },
                reply -> true);
    }

    private void write(NetlinkRequest out, int type, String set, List<Element> elements) {
        boolean adds = type == NEW_ELEMENTS;
        out.message(type, adds ? NetlinkRequest.CREATE : 0, service)
                .text(TABLE, name)
                .text(SET, set)
                .nest(ELEMENTS);
        for (Element element : elements) {
            out.nest(ITEM).nest(KEY).bytes(VALUE, element.key()).end();
            if (adds && element.data().length > 0) {
                out.nest(DATA).bytes(VALUE, element.data()).end();
            }
            if (adds && element.millis() > 0) {
                out.number(TIMEOUT, 8, element.millis());
            }
            out.end();
        }
        out.end();
    }

    private static void read(Attributes reply, List<Element> found) {
        reply.get(ELEMENTS).forEach(item -> {
            Attributes counter = item.get(EXPRESSION).get(DATA);
            found.add(new Element(
                    item.get(KEY).get(VALUE).bytes(),
                    item.get(DATA).get(VALUE).bytes(),
                    item.get(EXPIRATION).number(),
                    counter.get(PACKETS).number(),
                    counter.get(BYTES).number()));
        });
    }
}
