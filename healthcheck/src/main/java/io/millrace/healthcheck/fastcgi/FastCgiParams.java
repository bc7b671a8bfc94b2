package io.millrace.healthcheck.fastcgi;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The parameters of one request, as encoded name-value pairs. Strings have one character for each byte.
 *
 * <p>Spec: FastCGI 1.0, section 3.4, and RFC 3875 section 4.1.
 */
@NullMarked
public final class FastCgiParams {

    /** The role RESPONDER, and no FCGI_KEEP_CONN: an idle connection would hold one of php-fpm's workers. */
    private static final long BEGIN_BODY = 1L << 48;

    private static final int MAX_SHORT_LENGTH = 127;

    /** A header of a head. Its name has the spelling of a parameter. */
    private record Line(int start, int colon, int valueStart, int valueEnd) {}

    private final Set<String> reserved;
    private byte[] bytes;
    private int length;
    private boolean oversized;
    private boolean hasPathInfo;

    /** {@code reserved} has the names that only {@link #set} writes. */
    public FastCgiParams(Set<String> reserved) {
        this.reserved = reserved;
        this.bytes = new byte[640];
    }

    /** A copy with room for {@code moreBytes}. */
    public FastCgiParams(FastCgiParams other, int moreBytes) {
        this.reserved = other.reserved;
        this.bytes = Arrays.copyOf(other.bytes, other.length + moreBytes);
        this.length = other.length;
        this.oversized = other.oversized;
        this.hasPathInfo = other.hasPathInfo;
    }

    /** Adds a parameter, unless its name is reserved. */
    public void add(String name, String value) {
        if (!reserved.contains(name)) {
            set(name, value);
        }
    }

    public void set(String name, String value) {
        beginPair(name.length(), value.length());
        append(name);
        append(value);
        hasPathInfo |= name.equals("PATH_INFO");
    }

    public boolean hasPathInfo() {
        return hasPathInfo;
    }

    /**
     * Adds the method and the headers of a valid HTTP/1.1 request head. Repeated headers become one list. A name with
     * other characters than letters, digits and hyphens is left out, because it could pass for another header.
     *
     * @param head is overwritten
     */
    public void addHead(byte[] head) {
        add("REQUEST_METHOD", new String(head, 0, indexOf(' ', head, 0), ISO_8859_1));
        Line[] lines = new Line[16];
        int count = 0;
        for (int start = indexOf('\n', head, 0) + 1; head[start] != '\r'; ) {
            int colon = indexOf(':', head, start);
            int end = indexOf('\r', head, colon);
            if (tryConvertName(head, start, colon)) {
                lines = count < lines.length ? lines : Arrays.copyOf(lines, 2 * count);
                lines[count++] = trimmed(head, start, colon, end);
            }
            start = end + 2;
        }
        boolean[] merged = new boolean[count];
        for (int i = 0; i < count; i++) {
            if (!merged[i]) {
                addHeader(head, lines, i, merged);
            }
        }
    }

    private static boolean tryConvertName(byte[] head, int start, int end) {
        for (int at = start; at < end; at++) {
            if (head[at] == '-') {
                head[at] = '_';
            } else if (Character.isLetterOrDigit(head[at])) {
                head[at] = (byte) Character.toUpperCase(head[at]);
            } else {
                return false;
            }
        }
        return true;
    }

    private static Line trimmed(byte[] head, int start, int colon, int end) {
        int from = colon + 1;
        int to = end;
        while (from < to && (head[from] == ' ' || head[from] == '\t')) {
            from++;
        }
        while (from < to && (head[to - 1] == ' ' || head[to - 1] == '\t')) {
            to--;
        }
        return new Line(start, colon, from, to);
    }

    /** Adds line {@code first} with the later ones of its name, and marks those as merged. */
    private void addHeader(byte[] head, Line[] lines, int first, boolean[] merged) {
        Line line = lines[first];
        String header = new String(head, line.start(), line.colon() - line.start(), ISO_8859_1);
        String name = switch (header) {
            // Libraries take HTTP_PROXY for their outgoing proxy. The others are about the client's connection.
            case "PROXY", "CONNECTION", "UPGRADE", "EXPECT" -> null;
            case "CONTENT_LENGTH", "CONTENT_TYPE" -> header;
            default -> "HTTP_" + header;
        };
        if (name == null || reserved.contains(name)) {
            return;
        }
        int valueBytes = -2;
        for (int i = first; i < merged.length; i++) {
            if (sameName(head, line, lines[i])) {
                merged[i] = true;
                valueBytes += 2 + lines[i].valueEnd() - lines[i].valueStart();
            }
        }
        beginPair(name.length(), valueBytes);
        append(name);
        for (int i = first; i < merged.length; i++) {
            if (merged[i] && sameName(head, line, lines[i])) {
                append(i == first ? "" : header.equals("COOKIE") ? "; " : ", ");
                int count = lines[i].valueEnd() - lines[i].valueStart();
                System.arraycopy(head, lines[i].valueStart(), bytes, length, count);
                length += count;
            }
        }
    }

    private static boolean sameName(byte[] head, Line one, Line other) {
        return Arrays.equals(head, one.start(), one.colon(), head, other.start(), other.colon());
    }

    private static int indexOf(char wanted, byte[] head, int from) {
        int at = from;
        while (head[at] != wanted) {
            at++;
        }
        return at;
    }

    private void beginPair(int nameBytes, int valueBytes) {
        int start = length;
        int needed = length + 2 * Integer.BYTES + nameBytes + valueBytes;
        if (needed > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(needed, 2 * bytes.length));
        }
        appendLength(nameBytes);
        appendLength(valueBytes);
        oversized |= length - start + nameBytes + valueBytes > Records.MAX_CONTENT_BYTES;
    }

    private void appendLength(int count) {
        if (count > MAX_SHORT_LENGTH) {
            bytes[length++] = (byte) (count >> 24 | 0x80);
            bytes[length++] = (byte) (count >> 16);
            bytes[length++] = (byte) (count >> 8);
        }
        bytes[length++] = (byte) count;
    }

    @SuppressWarnings("deprecation") // It copies the low byte of each character, and allocates nothing.
    private void append(String text) {
        text.getBytes(0, text.length(), bytes, length);
        length += text.length();
    }

    /** Whether one parameter exceeds a record. PHP would close the connection, so the request must not be written. */
    public boolean oversized() {
        return oversized;
    }

    /** The most that {@link #writeRequest} writes. Any two records in a row hold more than one can. */
    public int maxRequestBytes() {
        return length + Records.HEADER_BYTES * (5 + 2 * length / Records.MAX_CONTENT_BYTES);
    }

    /** Writes all of the request but its body. Each record has whole pairs, as PHP requires. */
    public void writeRequest(ByteBuf out) {
        Records.writeHeader(out, Records.BEGIN_REQUEST, Long.BYTES);
        out.writeLong(BEGIN_BODY);
        for (int start = 0; start < length; ) {
            int end = length - start <= Records.MAX_CONTENT_BYTES ? length : pairEnd(start);
            while (end < length && pairEnd(end) - start <= Records.MAX_CONTENT_BYTES) {
                end = pairEnd(end);
            }
            Records.writeHeader(out, Records.PARAMS, end - start);
            out.writeBytes(bytes, start, end - start);
            start = end;
        }
        Records.writeHeader(out, Records.PARAMS, 0);
    }

    /** No length exceeds 16 bits. */
    private int pairEnd(int start) {
        int at = start;
        int textBytes = 0;
        for (int i = 0; i < 2; i++) {
            textBytes += bytes[at] >= 0 ? bytes[at] : (bytes[at + 2] & 0xff) << 8 | (bytes[at + 3] & 0xff);
            at += bytes[at] >= 0 ? 1 : Integer.BYTES;
        }
        return at + textBytes;
    }
}
