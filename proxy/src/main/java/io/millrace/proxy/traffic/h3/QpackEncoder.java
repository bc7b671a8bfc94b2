package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.traffic.h2.TrailerText;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.millrace.proxy.traffic.wire.ShortText;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.AsciiString;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Encodes one field section of a response. As for HTTP/2, it uses neither a dynamic table nor Huffman coding.
 *
 * <p>Threading: one thread. Spec: RFC 9204 section 4.5.
 */
@NullMarked
final class QpackEncoder {
    private static final int INDEXED = 0b1100_0000;
    private static final int NAME_REFERENCE = 0b0101_0000;
    private static final int NAME_REFERENCE_NEVER_INDEXED = 0b0111_0000;
    private static final int LITERAL = 0b0010_0000;
    private static final int LITERAL_NEVER_INDEXED = 0b0011_0000;

    /** The required insert count and the base, which are both 0. */
    private static final int PREFIX_BYTES = 2;

    /** Two integers of any size. */
    private static final int LINE_OVERHEAD_BYTES = 12;

    private static final int FIRST_BYTES = 512;

    private byte[] out = new byte[FIRST_BYTES];
    private int length = PREFIX_BYTES;

    private QpackEncoder() {}

    static ByteBuf encodeHead(int status, ResponseHead head) {
        QpackEncoder section = new QpackEncoder();
        byte[] line = {':', 's', 't', 'a', 't', 'u', 's', digit(status / 100), digit(status / 10), digit(status)};
        section.add(line, 0, line.length - 3, line.length - 3, line.length, false);
        for (int i = 0; i < head.fieldCount(); i++) {
            if (!head.dropped(i)) {
                section.add(
                        head.bytes(),
                        head.nameStart(i),
                        head.nameEnd(i),
                        head.valueStart(i),
                        head.valueEnd(i),
                        head.neverIndexed(i));
            }
        }
        return section.result();
    }

    /** Takes whole lines that are known to be valid. */
    static ByteBuf encodeTrailers(byte[] lines, int length) {
        QpackEncoder section = new QpackEncoder();
        AsciiString text = new AsciiString(lines, 0, length, false);
        for (int from = 0; from < length; ) {
            int colon = text.indexOf(':', from);
            int end = text.indexOf('\r', colon);
            int valueFrom = colon + 1;
            int valueTo = end;
            while (valueFrom < valueTo && isSpace(lines[valueFrom])) {
                valueFrom++;
            }
            while (valueFrom < valueTo && isSpace(lines[valueTo - 1])) {
                valueTo--;
            }
            section.add(lines, from, colon, valueFrom, valueTo, lines[colon + 1] == TrailerText.NEVER_INDEXED);
            from = end + 2;
        }
        return section.result();
    }

    private static boolean isSpace(byte octet) {
        return octet == ' ' || octet == '\t';
    }

    private static byte digit(int number) {
        return (byte) ('0' + number % 10);
    }

    private ByteBuf result() {
        return Unpooled.wrappedBuffer(out).writerIndex(length);
    }

    private void add(byte[] bytes, int nameFrom, int nameTo, int valueFrom, int valueTo, boolean neverIndexed) {
        int nameLength = nameTo - nameFrom;
        int valueLength = valueTo - valueFrom;
        int needed = length + nameLength + valueLength + LINE_OVERHEAD_BYTES;
        if (needed > out.length) {
            out = Arrays.copyOf(out, Math.max(needed, 2 * out.length));
        }
        int nameIndex = QpackTable.findName(bytes, nameFrom, nameTo);
        if (nameIndex == QpackTable.NONE) {
            integer(neverIndexed ? LITERAL_NEVER_INDEXED : LITERAL, 3, nameLength);
            length = ShortText.copyLowerCase(bytes, nameFrom, nameTo, out, length);
        } else {
            int index = neverIndexed ? QpackTable.NONE : QpackTable.findValue(nameIndex, bytes, valueFrom, valueTo);
            if (index != QpackTable.NONE) {
                integer(INDEXED, 6, index);
                return;
            }
            integer(neverIndexed ? NAME_REFERENCE_NEVER_INDEXED : NAME_REFERENCE, 4, nameIndex);
        }
        integer(0, 7, valueLength);
        System.arraycopy(bytes, valueFrom, out, length, valueLength);
        length += valueLength;
    }

    private void integer(int pattern, int prefixBits, int value) {
        int full = (1 << prefixBits) - 1;
        out[length++] = (byte) (pattern | Math.min(value, full));
        if (value >= full) {
            int rest = value - full;
            for (; rest >= 0x80; rest >>>= 7) {
                out[length++] = (byte) (rest | 0x80);
            }
            out[length++] = (byte) rest;
        }
    }
}
