package io.millrace.proxy.traffic.wire;

import org.jspecify.annotations.NullMarked;

/**
 * A view of one HTTP/2 header, laid out as the line {@code name: value CRLF} so that one copy puts it into a {@link Head}.
 *
 * <p>Its traits say whether it is valid and which header it is. They fit into an int, so an HPACK table computes them
 * once for each entry.
 *
 * <p>Threading: one thread. Ownership: the bytes are borrowed. Spec: RFC 9113 section 8.2.1.
 */
@NullMarked
public final class DecodedHeader {

    /** The colon, the space and CRLF. */
    public static final int SYNTAX_BYTES = 4;

    /** What HPACK and the header list size add for each header (RFC 7541 section 4.1). */
    private static final int LISTED_OVERHEAD_BYTES = 32;

    private static final int VALID_REGULAR = 1;
    private static final int VALID_PSEUDO = 1 << 1;
    private static final int ODD_NAME = 1 << 2;
    private static final int NEVER_INDEXED = 1 << 3;
    private static final int CONNECTION_AUTH = 1 << 4;
    private static final int KIND_SHIFT = 5;

    private byte[] bytes = {};
    private int start;
    private int nameLength;
    private int valueLength;
    private int traits;

    /** A line with its own bytes. Both texts must be ASCII. */
    public static DecodedHeader of(String name, String value) {
        DecodedHeader line = new DecodedHeader();
        line.inspect(Octets.ascii(name + ": " + value + "\r\n"), name.length(), value.length());
        return line;
    }

    /** Views the line at the start of {@code bytes}, and validates and classifies it. */
    public void inspect(byte[] bytes, int nameLength, int valueLength) {
        inspect(bytes, nameLength, valueLength, 0);
    }

    /** The same with the {@link #traits} of another line of this name, or 0. A name that was valid there is not read again. */
    public void inspect(byte[] bytes, int nameLength, int valueLength, int sameNameTraits) {
        view(bytes, 0, nameLength, valueLength, 0);
        if (nameLength > 0 && bytes[0] == ':') {
            traits = hasVisibleValue() ? VALID_PSEUDO : 0;
        } else if (hasValidValue()) {
            traits = (sameNameTraits & VALID_REGULAR) == 0
                    ? nameTraits()
                    : sameNameTraits & ~(NEVER_INDEXED | CONNECTION_AUTH);
            if (kind().authenticates() && AuthSchemes.connectionBased(bytes, valueStart(), valueEnd())) {
                traits |= CONNECTION_AUTH;
            }
        }
    }

    /** Views a line whose {@link #traits} are known. */
    public void view(byte[] bytes, int start, int nameLength, int valueLength, int traits) {
        this.bytes = bytes;
        this.start = start;
        this.nameLength = nameLength;
        this.valueLength = valueLength;
        this.traits = traits;
    }

    private int nameTraits() {
        int odd = 0;
        for (int p = start; p < start + nameLength; p++) {
            byte octet = bytes[p];
            if (!Octets.token(octet) || Octets.lower(octet) != octet) {
                return 0;
            }
            odd |= Octets.odd(octet) ? ODD_NAME : 0;
        }
        int kind = FieldName.of(bytes, start, start + nameLength).code();
        return nameLength == 0 ? 0 : VALID_REGULAR | odd | (kind << KIND_SHIFT);
    }

    private boolean hasValidValue() {
        int from = valueStart();
        int to = valueEnd();
        return from == to
                || (!Octets.space(bytes[from])
                        && !Octets.space(bytes[to - 1])
                        && Octets.fieldValueEnd(bytes, Math.min(to, Octets.skipPrintable(bytes, from, to)), to) == to);
    }

    private boolean hasVisibleValue() {
        for (int p = Octets.targetEnd(bytes, valueStart(), valueEnd()); p < valueEnd(); p++) {
            if (bytes[p] <= Octets.SP || bytes[p] == 0x7f) {
                return false;
            }
        }
        return valueLength > 0;
    }

    public byte[] bytes() {
        return bytes;
    }

    /** The offset of the line and its name. */
    public int start() {
        return start;
    }

    /** The length of the line with its CRLF. */
    public int length() {
        return nameLength + valueLength + SYNTAX_BYTES;
    }

    public int nameLength() {
        return nameLength;
    }

    public int valueStart() {
        return start + nameLength + 2;
    }

    public int valueEnd() {
        return valueStart() + valueLength;
    }

    public int valueLength() {
        return valueLength;
    }

    /** The result of {@link #inspect}, for {@link #view}. */
    public int traits() {
        return traits;
    }

    /** The size in a header list or an HPACK table. */
    public int listedBytes() {
        return listedBytes(nameLength, valueLength);
    }

    public static int listedBytes(int nameLength, int valueLength) {
        return nameLength + valueLength + LISTED_OVERHEAD_BYTES;
    }

    /** Whether the name is a lower-case token, and the value has no control bytes but tabs and no space at an end. */
    public boolean isValidRegular() {
        return (traits & VALID_REGULAR) != 0;
    }

    /** Whether the name starts with a colon, and the value is one word of visible ASCII. */
    public boolean isValidPseudo() {
        return (traits & VALID_PSEUDO) != 0;
    }

    /** {@link FieldName#OTHER} unless it is a valid regular header. */
    public FieldName kind() {
        return FieldName.ofCode(traits >>> KIND_SHIFT);
    }

    /** Whether HTTP/2 forbids the header in any message (RFC 9113 section 8.2.2). */
    public boolean isConnectionSpecific() {
        return switch (kind()) {
            case CONNECTION, KEEP_ALIVE, PROXY_CONNECTION, TRANSFER_ENCODING, UPGRADE -> true;
            default -> false;
        };
    }

    /** Notes that the sender forbids every hop to put the header into a table (RFC 7541 section 6.2.3). */
    public void markNeverIndexed() {
        traits |= NEVER_INDEXED;
    }

    public boolean neverIndexed() {
        return (traits & NEVER_INDEXED) != 0;
    }

    boolean authenticatesConnection() {
        return (traits & CONNECTION_AUTH) != 0;
    }

    boolean hasOddName() {
        return (traits & ODD_NAME) != 0;
    }

    public boolean nameIs(byte[] name) {
        return nameLength == name.length && ShortText.startsWith(name, bytes, start);
    }

    /** Whether the value is {@code other[0, length)} in any case. */
    public boolean valueIsAnyCase(byte[] other, int length) {
        if (length != valueLength) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (Octets.lower(bytes[valueStart() + i]) != Octets.lower(other[i])) {
                return false;
            }
        }
        return true;
    }

    public boolean valueStartsAnyCase(byte[] lowerCase) {
        return Octets.startsAnyCase(lowerCase, bytes, valueStart(), valueEnd());
    }
}
