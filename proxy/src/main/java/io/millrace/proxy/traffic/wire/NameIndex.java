package io.millrace.proxy.traffic.wire;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Finds a header name, in any case, in a fixed list of at most 127. Immutable. */
@NullMarked
public final class NameIndex {

    private static final int SLOTS = 256;

    private final byte[][] names;

    /** A hash table with linear probing: the position of a name, or -1. */
    private final byte[] slots = new byte[SLOTS];

    public NameIndex(List<String> lowerCaseNames) {
        names = lowerCaseNames.stream().map(Octets::ascii).toArray(byte[][]::new);
        assert names.length <= Byte.MAX_VALUE;
        Arrays.fill(slots, (byte) -1);
        for (int position = 0; position < names.length; position++) {
            int slot = slot(names[position], 0, names[position].length);
            while (slots[slot] >= 0) {
                slot = (slot + 1) & (SLOTS - 1);
            }
            slots[slot] = (byte) position;
        }
    }

    /** The position of {@code bytes[from, to)} in the list, or -1. */
    public int find(byte[] bytes, int from, int to) {
        if (from == to) {
            return -1;
        }
        int slot = slot(bytes, from, to);
        while (slots[slot] >= 0 && !ShortText.equalAnyCase(names[slots[slot]], bytes, from, to)) {
            slot = (slot + 1) & (SLOTS - 1);
        }
        return slots[slot];
    }

    private static int slot(byte[] bytes, int from, int to) {
        return (37 * (to - from) + 9 * (bytes[from] & 0x1f) + (bytes[to - 1] & 0x1f)) & (SLOTS - 1);
    }
}
