package io.millrace.proxy.config.schema;

import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The items of a file's last valid version, for one reading to take by their text. Each is taken once. */
@NullMarked
final class KnownItems {
    /** An item beyond this is parsed again, so that thousands of equal ones cost no quadratic time. */
    private static final int MAX_PROBES = 64;

    private final Object[] pieces;
    private final int reading;

    /** The piece after the one that was last taken. */
    private int next;

    /** By hash, one more than the index of a piece. Made when the order of the file no longer helps. */
    private int @Nullable [] slots;

    KnownItems(Object[] pieces, int reading) {
        this.pieces = pieces;
        this.reading = reading;
    }

    /** The item that followed the last one, if these bytes begin with its text. */
    @Nullable
    ListItem nextOrNull(byte[] bytes, int start, int end) {
        while (next < pieces.length && !(pieces[next] instanceof ListItem)) {
            next++;
        }
        return next < pieces.length
                        && pieces[next] instanceof ListItem item
                        && isFree(item, bytes, start, Math.min(end, start + item.text.length))
                ? item
                : null;
    }

    /** Takes what {@link #nextOrNull} has returned. */
    ListItem takeNext() {
        ListItem item = (ListItem) pieces[next++];
        item.foundIn = reading;
        return item;
    }

    @Nullable
    ListItem takeOrNull(int hash, byte[] bytes, int start, int end) {
        int[] table = slots();
        for (int probe = 0; probe < MAX_PROBES; probe++) {
            int index = table[(hash + probe) & (table.length - 1)] - 1;
            if (index < 0) {
                break;
            }
            if (pieces[index] instanceof ListItem item && item.hash == hash && isFree(item, bytes, start, end)) {
                next = index;
                return takeNext();
            }
        }
        return null;
    }

    private boolean isFree(ListItem item, byte[] bytes, int start, int end) {
        return item.foundIn != reading && Arrays.equals(item.text, 0, item.text.length, bytes, start, end);
    }

    private int[] slots() {
        int[] table = slots;
        if (table == null) {
            table = new int[Integer.highestOneBit(pieces.length + 1) * 4];
            for (int index = 0; index < pieces.length; index++) {
                if (pieces[index] instanceof ListItem item && item.foundIn != reading) {
                    add(item.hash, index, table);
                }
            }
            slots = table;
        }
        return table;
    }

    private static void add(int hash, int index, int[] table) {
        for (int probe = 0; probe < MAX_PROBES; probe++) {
            int slot = (hash + probe) & (table.length - 1);
            if (table[slot] == 0) {
                table[slot] = index + 1;
                return;
            }
        }
    }
}
