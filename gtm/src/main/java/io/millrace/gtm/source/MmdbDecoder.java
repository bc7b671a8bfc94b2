package io.millrace.gtm.source;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the values of one section of a MaxMind DB file, as far as Millrace needs them: numbers, short strings and the
 * wanted members of maps. Everything else is skipped, so no size in the file decides how much is allocated.
 */
@NullMarked
final class MmdbDecoder {
    private static final int EXTENDED = 0;
    private static final int POINTER = 1;
    private static final int STRING = 2;
    private static final int UINT16 = 5;
    private static final int UINT32 = 6;
    private static final int MAP = 7;
    private static final int INT32 = 8;
    private static final int UINT64 = 9;
    private static final int UINT128 = 10;
    private static final int ARRAY = 11;
    private static final int BOOLEAN = 14;
    private static final int FLOAT = 15;

    /** What is added to a size that has one, two or three bytes of its own. */
    private static final int[] SIZE_BIAS = {29, 285, 65_821};

    /** What is added to a pointer of one to four bytes. */
    private static final int[] POINTER_BIAS = {0, 2048, 526_336, 0};

    private static final int MAX_STRING_BYTES = 32;
    private static final int MAX_DEPTH = 2;

    /** The values that one record may have, nested and skipped ones included. A city record has a few hundred. */
    private static final int MAX_VALUES = 10_000;

    private static final int SHARED_VALUES = 4096;

    /** A value that is pointed to, such as a member's name or a country. */
    private record Shared(long offset, int depth, @Nullable Object value) {}

    private final @Nullable Shared[] shared = new Shared[SHARED_VALUES];
    private final PagedFile file;
    private final long sectionStart;
    private final Set<String> wanted;
    private final char[] text = new char[MAX_STRING_BYTES];
    private long position;
    private int valuesLeft;

    /** The type of the value whose control bytes were read last. */
    private int type;

    /** Its bytes, its entries, or the offset that it points to. */
    private long size;

    MmdbDecoder(PagedFile file, long sectionStart, Set<String> wanted) {
        this.file = file;
        this.sectionStart = sectionStart;
        this.wanted = wanted;
    }

    /** The wanted members of the map at an offset in the section; empty for another type. */
    Map<?, ?> map(long offset) throws IOException {
        position = sectionStart + offset;
        valuesLeft = MAX_VALUES;
        return value(0) instanceof Map<?, ?> map ? map : Map.of();
    }

    private @Nullable Object value(int depth) throws IOException {
        readControl();
        if (type != POINTER) {
            return payload(depth);
        }
        int slot = (int) (size % SHARED_VALUES);
        Shared known = shared[slot];
        if (known == null || known.offset() != size || known.depth() != depth) {
            long offset = size;
            long next = position;
            position = sectionStart + offset;
            readControl();
            known = new Shared(offset, depth, payload(depth));
            shared[slot] = known;
            position = next;
        }
        return known.value();
    }

    private @Nullable Object payload(int depth) throws IOException {
        if (type == MAP && depth < MAX_DEPTH) {
            return members(size, depth + 1);
        }
        Object value = switch (type) {
            case STRING -> size <= MAX_STRING_BYTES ? string((int) size) : null;
            case UINT16, UINT32, INT32, UINT64, UINT128 ->
                size <= Long.BYTES ? file.number(position, (int) size) : null;
            default -> null;
        };
        skipValues(passPayload());
        return value;
    }

    private Map<String, Object> members(long count, int depth) throws IOException {
        Map<String, Object> members = new HashMap<>();
        for (long i = 0; i < count; i++) {
            if (value(MAX_DEPTH) instanceof String name && wanted.contains(name)) {
                Object value = value(depth);
                if (value != null) {
                    members.put(name, value);
                }
            } else {
                skipValues(1);
            }
        }
        return members;
    }

    /** One character for each byte: the strings that matter are ASCII. */
    private String string(int bytes) throws IOException {
        for (int i = 0; i < bytes; i++) {
            text[i] = (char) file.unsignedByte(position + i);
        }
        return new String(text, 0, bytes);
    }

    private void skipValues(long count) throws IOException {
        for (long left = count; left > 0; left += passPayload() - 1) {
            readControl();
        }
    }

    /** Moves past the bytes of the current value, and returns how many values are nested in it. */
    private long passPayload() {
        return switch (type) {
            case MAP -> 2 * size;
            case ARRAY -> size;
            case POINTER, BOOLEAN -> 0;
            default -> {
                position += size;
                yield 0;
            }
        };
    }

    private void readControl() throws IOException {
        int control = (int) take(1);
        type = control >> 5 == EXTENDED ? (int) take(1) + MAP : control >> 5;
        size = control & 0x1f;
        if (type > FLOAT || valuesLeft-- == 0) {
            throw new IOException("its data is damaged");
        }
        if (type == POINTER) {
            int bytes = ((control >> 3) & 3) + 1;
            long high = bytes == 4 ? 0 : control & 7;
            size = ((high << (Byte.SIZE * bytes)) | take(bytes)) + POINTER_BIAS[bytes - 1];
        } else if (size >= SIZE_BIAS[0]) {
            int bytes = (int) size - SIZE_BIAS[0] + 1;
            size = take(bytes) + SIZE_BIAS[bytes - 1];
        }
    }

    private long take(int bytes) throws IOException {
        position += bytes;
        return file.number(position - bytes, bytes);
    }
}
