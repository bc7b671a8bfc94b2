package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.ShortText;
import io.netty.buffer.ByteBuf;

/**
 * Fields in the compressed form of HTTP/2, by the static table alone: what is sent depends on nothing sent before.
 *
 * <p>Names are written in lower case, whatever the case they come in.
 *
 * <p>Threading: any; there is no state. Why: without a dynamic table an encoder costs no memory per connection and no lookups, it can be
 * reset with a stream at any point, and no secret of one request can be guessed from the size of another (CRIME). The price is some 100
 * bytes per message, as HAProxy pays it too; Huffman coding would save a fifth of that for more time than the bytes cost.
 *
 * <p>Spec: RFC 7541 sections 5 and 6.
 */
public final class FieldEncoder {

    /** What a field costs at most beside its name and value. */
    public static final int FIELD_OVERHEAD_BYTES = 12;

    /** What {@link #noTable} costs. */
    static final int NO_TABLE_BYTES = 1;

    private static final int INDEXED = 0x80;
    private static final int TABLE_SIZE = 0x20;
    private static final int NEVER_INDEXED = 0x10;
    private static final int[] INDEXED_STATUS = {200, 204, 206, 304, 400, 404, 500};
    private static final int AUTHORIZATION = StaticNames.index(FieldOctets.ascii("authorization"), 0, 13);
    private static final int COOKIE = StaticNames.index(FieldOctets.ascii("cookie"), 0, 6);

    /** Headers are put together here and then copied, because each write to a buffer has several checks. */
    private static final ThreadLocal<Text> SCRATCH = ThreadLocal.withInitial(Text::new);

    private FieldEncoder() {}

    /**
     * Says that there is no dynamic table from here on: what a peer has to be told at the beginning of a block when it allows less than the
     * 4 KiB that every table begins with. Spec: RFC 7541 section 4.2.
     */
    static void noTable(ByteBuf out) {
        out.writeByte(TABLE_SIZE);
    }

    /** Writes the pseudo-field of an answer. */
    public static void status(ByteBuf out, int status) {
        for (int i = 0; i < INDEXED_STATUS.length; i++) {
            if (INDEXED_STATUS[i] == status) {
                out.writeByte(INDEXED | StaticNames.STATUS + i);
                return;
            }
        }
        out.writeByte(StaticNames.STATUS);
        out.writeByte(3);
        out.writeByte('0' + status / 100).writeByte('0' + status / 10 % 10).writeByte('0' + status % 10);
    }

    /** Writes the pseudo-field of a method. */
    public static void method(ByteBuf out, byte[] b, int from, int to) {
        if (to - from == 3 && b[from] == 'G' && b[from + 1] == 'E' && b[from + 2] == 'T') {
            out.writeByte(INDEXED | StaticNames.METHOD_GET);
        } else if (to - from == 4 && b[from] == 'P' && b[from + 1] == 'O' && b[from + 2] == 'S' && b[from + 3] == 'T') {
            out.writeByte(INDEXED | StaticNames.METHOD_POST);
        } else {
            out.writeByte(StaticNames.METHOD);
            string(out, b, from, to);
        }
    }

    public static void scheme(ByteBuf out, boolean secure) {
        out.writeByte(INDEXED | (secure ? StaticNames.SCHEME_HTTPS : StaticNames.SCHEME_HTTP));
    }

    /**
     * Writes the pseudo-field of a path.
     *
     * @param prefix a byte in front of it; 0 for none
     */
    public static void path(ByteBuf out, byte prefix, byte[] b, int from, int to, boolean neverIndexed) {
        int length = to - from + (prefix == 0 ? 0 : 1);
        boolean root = length == 1 && (prefix == '/' || prefix == 0 && b[from] == '/');
        if (root && !neverIndexed) {
            out.writeByte(INDEXED | StaticNames.PATH_ROOT);
            return;
        }
        out.writeByte(literal(neverIndexed) | StaticNames.PATH);
        length(out, length);
        if (prefix != 0) {
            out.writeByte(prefix);
        }
        out.writeBytes(b, from, to - from);
    }

    public static void authority(ByteBuf out, byte[] b, int from, int to, boolean neverIndexed) {
        out.writeByte(literal(neverIndexed) | StaticNames.AUTHORITY);
        string(out, b, from, to);
    }

    /** Writes a pseudo-field that has no place in the static table, such as {@code :protocol}. */
    public static void pseudo(ByteBuf out, byte[] name, byte[] b, int from, int to) {
        out.writeByte(0);
        string(out, name, 0, name.length);
        string(out, b, from, to);
    }

    /** Writes a regular field. Credentials are marked as never indexed even without {@code neverIndexed}. */
    public static void field(
            ByteBuf out,
            byte[] name,
            int nameFrom,
            int nameTo,
            byte[] value,
            int valueFrom,
            int valueTo,
            boolean neverIndexed) {
        Text scratch = SCRATCH.get();
        byte[] bytes = scratch.room(nameTo - nameFrom + FIELD_OVERHEAD_BYTES);
        out.writeBytes(bytes, 0, beforeValue(bytes, 0, name, nameFrom, nameTo, valueTo - valueFrom, neverIndexed));
        out.writeBytes(value, valueFrom, valueTo - valueFrom);
        scratch.clear();
    }

    /** Writes each header that is not dropped, as {@link #field} does. */
    public static void fields(ByteBuf out, Head head) {
        Text scratch = SCRATCH.get();
        byte[] bytes = scratch.room(head.length() + head.fieldCount() * FIELD_OVERHEAD_BYTES);
        int at = 0;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (!head.dropped(field)) {
                int valueStart = head.valueStart(field);
                int valueLength = head.valueEnd(field) - valueStart;
                at = beforeValue(
                        bytes,
                        at,
                        head.bytes(),
                        head.nameStart(field),
                        head.nameEnd(field),
                        valueLength,
                        head.neverIndexed(field));
                System.arraycopy(head.bytes(), valueStart, bytes, at, valueLength);
                at += valueLength;
            }
        }
        out.writeBytes(bytes, 0, at);
        scratch.clear();
    }

    /** Writes a name and the length of its value. Returns the offset for the value. */
    private static int beforeValue(
            byte[] out, int start, byte[] name, int from, int to, int valueLength, boolean neverIndexed) {
        int index = StaticNames.index(name, from, to);
        boolean secret = index == AUTHORIZATION || index == COOKIE && valueLength < 20;
        int at = integer(out, start, literal(neverIndexed || secret), 4, index);
        if (index == 0) {
            at = ShortText.copyLowerCase(name, from, to, out, integer(out, at, 0, 7, to - from));
        }
        return integer(out, at, 0, 7, valueLength);
    }

    /** Writes a line of HTTP/1.1, without the space around its value, as a regular field. */
    public static void line(ByteBuf out, byte[] b, int from, int colon, int to, boolean neverIndexed) {
        int valueFrom = colon + 1;
        int valueTo = to;
        while (valueFrom < valueTo && FieldOctets.isSpace(b[valueFrom])) {
            valueFrom++;
        }
        while (valueTo > valueFrom && FieldOctets.isSpace(b[valueTo - 1])) {
            valueTo--;
        }
        field(out, b, from, colon, b, valueFrom, valueTo, neverIndexed);
    }

    private static int literal(boolean neverIndexed) {
        return neverIndexed ? NEVER_INDEXED : 0;
    }

    private static void string(ByteBuf out, byte[] b, int from, int to) {
        length(out, to - from);
        out.writeBytes(b, from, to - from);
    }

    private static void length(ByteBuf out, int length) {
        byte[] bytes = SCRATCH.get().room(FIELD_OVERHEAD_BYTES);
        out.writeBytes(bytes, 0, integer(bytes, 0, 0, 7, length));
    }

    private static int integer(byte[] out, int start, int pattern, int prefixBits, int value) {
        int full = (1 << prefixBits) - 1;
        out[start] = (byte) (pattern | Math.min(value, full));
        int at = start + 1;
        if (value < full) {
            return at;
        }
        int rest = value - full;
        while (rest >= 0x80) {
            out[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        out[at] = (byte) rest;
        return at + 1;
    }
}
