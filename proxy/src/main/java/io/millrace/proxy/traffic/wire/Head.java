package io.millrace.proxy.traffic.wire;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.StringJoiner;

/**
 * The head of one HTTP/1.1 message: the bytes as they came, and offsets into them.
 *
 * <p>The caller copies bytes into {@link #room} at {@link #filled}, reports them with {@link #fed} and calls {@link #advance}. Once COMPLETE, the first
 * {@link #length} bytes are the head with its blank line; what was fed beyond them belongs to the body or to the next message. Offsets are inclusive
 * at the start and exclusive at the end, and valid until {@link #reset}. Field indices count from 0 to {@link #fieldCount}, exclusive.
 *
 * <p>Threading: not thread-safe; owned by the event loop of its connection.
 *
 * <p>Ownership: the array belongs to this object and is replaced when it grows; callers read it through {@link #bytes} and keep no reference.
 *
 * <p>Limits: {@link HeadRules}; the array takes 1 KiB at first, at most the longest head and one feed, and goes back to at most 8 KiB at reset.
 *
 * <p>Errors: a message that breaks the grammar ends as REFUSED at its first forbidden byte, with {@link #refusal}; nothing is thrown for it.
 *
 * <p>Spec: RFC 9112 sections 2 to 6, RFC 9110 sections 5, 7 and 8.6. No folded lines; lines end with CRLF, in responses also with a bare LF.
 */
public abstract sealed class Head permits RequestHead, ResponseHead {
    static final int NONE = -1;

    private static final int INITIAL_BYTES = 1024;
    private static final int RETAINED_BYTES = 8 * 1024;
    private static final int MAX_GROWTH_BYTES = 192 * 1024;
    private static final int INITIAL_FIELDS = 16;
    private static final int OFFSETS_PER_FIELD = 4;
    private static final int LAST_MARK = Long.SIZE - 1;
    private static final int OBJECT_BYTES = 344;
    /** The offsets, the kind and the flag of one field in the index arrays. */
    private static final int INDEX_BYTES_PER_FIELD = OFFSETS_PER_FIELD * Integer.BYTES + Integer.BYTES + 1;

    private HeadRules rules;
    private final HeadParser parser = new HeadParser(this);
    private byte[] bytes;
    private int filled;
    private int position;
    private int length;
    private Refusal refusal;

    private int fieldCount;
    private int addedFields;
    private int[] offsets;
    private FieldName[] kinds;
    private boolean[] dropped;

    /** A bit for each header; those from the 64th on share the last one, since a needless mark costs only compression. */
    private long neverIndexed;

    /** A bit for the length, modulo 64, of each name, so that most searches for a missing header end at once. */
    private long nameLengths;

    /** A bit for the kind of each header that was parsed. */
    private long seenKinds;

    private boolean oddNames;
    private boolean connectionAuth;
    private boolean bareLineFeeds;
    private int minorVersion;
    private final Meaning meaning = new Meaning(this);

    Head(HeadRules rules) {
        this(rules, INITIAL_BYTES, INITIAL_FIELDS);
    }

    /** An empty head with room for a copy of {@code model} and two short headers. */
    Head(Head model) {
        this(model.rules, model.length + 96, model.fieldCount + 2);
    }

    private Head(HeadRules rules, int byteCapacity, int fieldCapacity) {
        this.rules = rules;
        bytes = new byte[byteCapacity];
        offsets = new int[fieldCapacity * OFFSETS_PER_FIELD];
        kinds = new FieldName[fieldCapacity];
        dropped = new boolean[fieldCapacity];
    }

    // ---- feeding

    /** The array with room for {@code count} more bytes from {@link #filled} on. */
    public final byte[] room(int count) {
        int needed = filled + count;
        if (needed > bytes.length) {
            int doubled = Math.min(2 * bytes.length, rules.maxHeadBytes());
            bytes = Arrays.copyOf(bytes, Math.max(needed, doubled));
        }
        return bytes;
    }

    /** The heap of this head with its arrays. */
    public final int heldBytes() {
        return OBJECT_BYTES + bytes.length + kinds.length * INDEX_BYTES_PER_FIELD;
    }

    /** Number of bytes in the array, and the offset where the next ones go. */
    public final int filled() {
        return filled;
    }

    /** Reports that {@code count} bytes have been copied in at {@link #filled}. */
    public final void fed(int count) {
        if (count < 0 || count > bytes.length - filled) {
            throw new IllegalArgumentException("count: " + count + " (expected: 0 to " + (bytes.length - filled) + ")");
        }
        filled += count;
    }

    /** Copies bytes in and reports them as {@link #fed}. */
    public final void feed(byte[] source, int from, int count) {
        System.arraycopy(source, from, room(count), filled, count);
        filled += count;
    }

    /** Reads on over the bytes fed since the last call. */
    public final Progress advance() {
        int end = Math.min(filled, rules.maxHeadBytes());
        while (position < end && length == 0 && refusal == null) {
            position = parser.step(bytes, position, end);
        }
        if (refusal != null) {
            return Progress.REFUSED;
        }
        if (length != 0) {
            return Progress.COMPLETE;
        }
        return position == rules.maxHeadBytes() ? refuse(Refusal.HEAD_TOO_LARGE) : Progress.NEED_MORE;
    }

    /**
     * Takes a valid regular header without scanning it. All bytes fed so far must be whole lines that {@link #advance} has read. Does
     * nothing once the head is refused.
     */
    public final void append(DecodedHeader line) {
        if (refusal != null) {
            return;
        }
        assert line.isValidRegular() && parser.isAtLineStart() && position == filled;
        if (fieldCount == rules.maxFields() || filled + line.length() > rules.maxHeadBytes()) {
            refuse(fieldCount == rules.maxFields() ? Refusal.TOO_MANY_FIELDS : Refusal.HEAD_TOO_LARGE);
            return;
        }
        System.arraycopy(line.bytes(), line.start(), room(line.length()), filled, line.length());
        oddNames |= line.hasOddName();
        if (line.neverIndexed()) {
            markNeverIndexed(fieldCount);
        }
        int start = filled;
        filled += line.length();
        position = filled;
        int end = filled - 2;
        // Cookies that were joined with an empty one have a space at the end.
        addField(
                start,
                start + line.nameLength(),
                line.valueLength() > 0 && bytes[end - 1] == Octets.SP ? end - 1 : end,
                line.kind(),
                line.authenticatesConnection());
    }

    /** Makes the object ready for the next message and forgets all bytes fed, those beyond the head too. */
    public final void reset() {
        parser.reset();
        filled = 0;
        position = 0;
        length = 0;
        refusal = null;
        fieldCount = 0;
        addedFields = 0;
        neverIndexed = 0;
        nameLengths = 0;
        seenKinds = 0;
        oddNames = false;
        connectionAuth = false;
        bareLineFeeds = false;
        minorVersion = 0;
        if (bytes.length > RETAINED_BYTES) {
            bytes = new byte[INITIAL_BYTES];
        }
        meaning.reset();
        resetStartLine();
    }

    /** As {@link #reset()}, under other rules from now on. */
    public final void reset(HeadRules newRules) {
        rules = newRules;
        reset();
    }

    /** Makes this head equal to a COMPLETE one, with its edits. */
    final void copyFrom(Head other) {
        reset(other.rules);
        feed(other.bytes, 0, other.length);
        if (kinds.length < other.fieldCount) {
            offsets = new int[other.offsets.length];
            kinds = new FieldName[other.kinds.length];
            dropped = new boolean[other.dropped.length];
        }
        System.arraycopy(other.offsets, 0, offsets, 0, OFFSETS_PER_FIELD * other.fieldCount);
        System.arraycopy(other.kinds, 0, kinds, 0, other.fieldCount);
        System.arraycopy(other.dropped, 0, dropped, 0, other.fieldCount);
        position = other.length;
        length = other.length;
        fieldCount = other.fieldCount;
        addedFields = other.addedFields;
        neverIndexed = other.neverIndexed;
        nameLengths = other.nameLengths;
        seenKinds = other.seenKinds;
        oddNames = other.oddNames;
        connectionAuth = other.connectionAuth;
        bareLineFeeds = other.bareLineFeeds;
        minorVersion = other.minorVersion;
        meaning.copyFrom(other.meaning);
    }

    // ---- what was read

    /** The array that the offsets point into; another one after {@link #room}. */
    public final byte[] bytes() {
        return bytes;
    }

    /** Bytes of the head with its blank line; 0 until COMPLETE. */
    public final int length() {
        return length;
    }

    /** Why the message is not forwarded; null unless REFUSED. */
    public final Refusal refusal() {
        return refusal;
    }

    /** Minor digit of the version, 0 or 1. */
    public final int minorVersion() {
        return minorVersion;
    }

    public final int fieldCount() {
        return fieldCount;
    }

    /** Offset of a field's line and name. */
    public final int nameStart(int index) {
        return offsets[OFFSETS_PER_FIELD * index];
    }

    public final int nameEnd(int index) {
        return offsets[OFFSETS_PER_FIELD * index + 1];
    }

    /** Offset of a field's value without the spaces and tabs before it. */
    public final int valueStart(int index) {
        return offsets[OFFSETS_PER_FIELD * index + 2];
    }

    /** End of a field's value without the spaces and tabs after it. */
    public final int valueEnd(int index) {
        return offsets[OFFSETS_PER_FIELD * index + 3];
    }

    /** End of a field's line with its CRLF; known once COMPLETE, and only without {@link #bareLineFeeds}. */
    public final int lineEnd(int index) {
        return index + 1 < fieldCount ? nameStart(index + 1) : length - 2;
    }

    /** Whether some line ends with LF alone, so that the lines cannot be forwarded as they are. */
    public final boolean bareLineFeeds() {
        return bareLineFeeds;
    }

    /** The name of a field. */
    public final FieldName kind(int index) {
        return kinds[index];
    }

    /** Whether a field is left out when the head is forwarded; known once COMPLETE. */
    public final boolean dropped(int index) {
        return dropped[index];
    }

    /** Notes that a header came over HTTP/2 as never indexed. It need not be parsed yet. */
    public final void markNeverIndexed(int index) {
        neverIndexed |= 1L << Math.min(index, LAST_MARK);
    }

    /** Whether a header must be sent as never indexed (RFC 7541 section 6.2.3). */
    public final boolean neverIndexed(int index) {
        return (neverIndexed & 1L << Math.min(index, LAST_MARK)) != 0;
    }

    /** The same by name, which must be spelled as it was received. */
    public final boolean neverIndexed(byte[] name, int from, int to) {
        for (long marks = neverIndexed; marks != 0; marks &= marks - 1) {
            int index = Long.numberOfTrailingZeros(marks);
            if (index == LAST_MARK || Arrays.equals(bytes, nameStart(index), nameEnd(index), name, from, to)) {
                return true;
            }
        }
        return false;
    }

    /** Whether Connection holds {@code upgrade}. */
    public final boolean connectionUpgrade() {
        return meaning.upgrade();
    }

    /** Whether it has credentials or a challenge of a scheme that authenticates the connection, such as NTLM. */
    public final boolean connectionAuth() {
        return connectionAuth;
    }

    /** The value of Content-Length, 0 to 2^63-1; -1 without one. */
    public final long contentLength() {
        return meaning.contentLength();
    }

    /**
     * Takes bytes out of the value of a field of a COMPLETE head. What follows moves up, and spaces fill the line; a field of which nothing
     * is left is dropped.
     */
    public final void cut(int index, int from, int to) {
        int end = valueEnd(index);
        int left = end - (to - from);
        System.arraycopy(bytes, to, bytes, from, end - to);
        Arrays.fill(bytes, left, end, (byte) ' ');
        offsets[OFFSETS_PER_FIELD * index + 3] = left;
        if (left == valueStart(index)) {
            drop(index);
        }
    }

    /** Moves the spaces that {@link #cut} has left before the value, which then ends at {@code end} again. */
    public final void alignValueEnd(int index, int end) {
        int start = valueStart(index);
        int gap = end - valueEnd(index);
        System.arraycopy(bytes, start, bytes, start + gap, end - gap - start);
        Arrays.fill(bytes, start, start + gap, (byte) ' ');
        offsets[OFFSETS_PER_FIELD * index + 2] += gap;
        offsets[OFFSETS_PER_FIELD * index + 3] = end;
    }

    // ---- edits of a COMPLETE head

    /** The index of the first header with this name that is not dropped, or -1. */
    public final int find(HeaderName name) {
        if (!mayHaveNameOfLength(name.spelling().length)) {
            return NONE;
        }
        for (int index = 0; index < fieldCount; index++) {
            if (!dropped[index] && name.matches(this, index)) {
                return index;
            }
        }
        return NONE;
    }

    /** False if no header has a name of this length. */
    public final boolean mayHaveNameOfLength(int nameLength) {
        return (nameLengths & (1L << nameLength)) != 0;
    }

    /** The value of a header, one character for each byte. */
    public final String value(int index) {
        return new String(bytes, valueStart(index), valueEnd(index) - valueStart(index), StandardCharsets.ISO_8859_1);
    }

    /** The values of all headers with this name as one comma-separated list; empty if there is none. */
    public final String list(HeaderName name) {
        int first = find(name);
        if (first == NONE) {
            return "";
        }
        StringJoiner list = new StringJoiner(", ");
        for (int index = first; index < fieldCount; index++) {
            if (!dropped[index] && name.matches(this, index)) {
                list.add(value(index));
            }
        }
        return list.toString();
    }

    /** Whether a header came with the message, as opposed to {@link #add}. */
    public final boolean received(int index) {
        return index < fieldCount - addedFields;
    }

    /** Makes the headers that were added so far count as {@link #received}. */
    public final void adoptAdded() {
        addedFields = 0;
    }

    /** Whether edits have made it far longer than any head that is received. Dropped headers still take their room. */
    public final boolean isOvergrown() {
        return length > rules.maxHeadBytes() + MAX_GROWTH_BYTES;
    }

    /** Gives a header a new value and moves it to the end; an empty value drops it. */
    public final void replace(int index, HeaderName name, String value) {
        drop(index);
        if (!value.isEmpty()) {
            add(name, value);
            if (neverIndexed(index)) {
                markNeverIndexed(fieldCount - 1);
            }
        }
    }

    /** Leaves a header out when the head is forwarded. */
    public final void drop(int index) {
        dropped[index] = true;
    }

    /** Drops a header and empties its name, so that no search finds it. */
    public final void erase(int index) {
        drop(index);
        kinds[index] = FieldName.OTHER;
        offsets[OFFSETS_PER_FIELD * index + 1] = nameStart(index);
    }

    public final boolean erased(int index) {
        return nameEnd(index) == nameStart(index);
    }

    /** As {@link #nameEnd}, also for a header that is erased. */
    public final int receivedNameEnd(int index) {
        return Octets.indexOf(':', bytes, nameStart(index), valueStart(index));
    }

    /** Gives the erased headers of this name their name back. They stay dropped. */
    public final void reveal(HeaderName name) {
        for (int index = 0; index < fieldCount; index++) {
            if (erased(index) && name.matchesAlias(bytes, nameStart(index), receivedNameEnd(index))) {
                offsets[OFFSETS_PER_FIELD * index + 1] = receivedNameEnd(index);
            }
        }
    }

    /** Like {@link #add(HeaderName, byte[], int, int)}, with one byte for each character. */
    public final void add(HeaderName name, String value) {
        byte[] octets = value.getBytes(StandardCharsets.ISO_8859_1);
        add(name, octets, 0, octets.length);
    }

    /**
     * Appends a header. Control characters in the value become spaces, so no value can start a new line. The header does not change
     * what the head means (framing, host), and Connection cannot drop it.
     */
    public final void add(HeaderName name, byte[] value, int from, int to) {
        byte[] spelling = name.spelling();
        // The new line takes the place of the blank one. Bare line feeds are rewritten line by line, so gaps do no harm
        // there.
        int start = bareLineFeeds ? length : length - 2;
        filled = length;
        byte[] b = room(spelling.length + to - from + 6);
        beginField(start);
        System.arraycopy(spelling, 0, b, start, spelling.length);
        int p = start + spelling.length;
        offsets[OFFSETS_PER_FIELD * fieldCount + 1] = p;
        b[p++] = ':';
        b[p++] = Octets.SP;
        int valueStart = p;
        int valueEnd = p;
        for (int i = from; i < to; i++) {
            byte octet = Octets.fieldValue(value[i]) ? value[i] : Octets.SP;
            if (!Octets.space(octet)) {
                b[p++] = octet;
                valueEnd = p;
            } else if (p > valueStart) {
                b[p++] = octet;
            }
        }
        offsets[OFFSETS_PER_FIELD * fieldCount + 2] = valueStart;
        offsets[OFFSETS_PER_FIELD * fieldCount + 3] = valueEnd;
        kinds[fieldCount] = name.kind();
        dropped[fieldCount] = false;
        fieldCount++;
        addedFields++;
        nameLengths |= 1L << spelling.length;
        // Credentials from a policy log in a whole connection too.
        connectionAuth |= name.kind().authenticates()
                && this instanceof RequestHead
                && AuthSchemes.connectionBased(b, valueStart, valueEnd);
        b[valueEnd] = Octets.CR;
        b[valueEnd + 1] = Octets.LF;
        b[valueEnd + 2] = Octets.CR;
        b[valueEnd + 3] = Octets.LF;
        length = valueEnd + 4;
        filled = length;
    }

    // ---- for the subclasses

    /** Consumes bytes of the start line and calls {@link #startLineRead} after its LF; returns the offset of the first byte not consumed. */
    abstract int startLine(byte[] bytes, int from, int end);

    abstract void resetStartLine();

    /** Why a syntactically sound head is refused, or null; marks the fields not to be forwarded. */
    abstract Refusal judgeMeaning();

    /** Whether {@code octet}, found where a CR could stand, is a bare LF that ends the line. Only responses may have one. */
    final boolean takeBareLineFeed(byte octet) {
        boolean taken = octet == Octets.LF && this instanceof ResponseHead;
        bareLineFeeds |= taken;
        return taken;
    }

    final boolean hasSeen(FieldName kind) {
        return (seenKinds & (1L << kind.code())) != 0;
    }

    final HeadRules rules() {
        return rules;
    }

    final Meaning meaning() {
        return meaning;
    }

    /** Whether some field name holds one of the characters of {@link Octets#odd}. */
    public final boolean oddNames() {
        return oddNames;
    }

    final void startLineRead(int minor) {
        minorVersion = minor;
        parser.onStartLineRead();
    }

    final int refuseAt(int offset, Refusal why) {
        refuse(why);
        return offset;
    }

    /** Refuses because of the byte at the offset. */
    final int refuseOctet(int offset, Refusal why) {
        return refuseAt(offset, Refusal.lineBreakOr(bytes[offset], why));
    }

    // ---- for the parser

    /** Indexes a line whose value follows the colon after one space. */
    final void addField(int start, int colon, int valueEnd, FieldName kind, boolean authenticatesConnection) {
        beginField(start);
        endName(colon, kind);
        beginValue(colon + 2);
        endField(valueEnd, authenticatesConnection);
    }

    final void complete(int end) {
        length = end;
        Refusal why = judgeMeaning();
        if (why != null) {
            refuse(why);
        }
    }

    private Progress refuse(Refusal why) {
        refusal = why;
        length = 0;
        return Progress.REFUSED;
    }

    final void beginField(int start) {
        if (fieldCount == kinds.length) {
            int capacity = Math.min(2 * fieldCount, Math.max(fieldCount + 1, rules.maxFields()));
            offsets = Arrays.copyOf(offsets, capacity * OFFSETS_PER_FIELD);
            kinds = Arrays.copyOf(kinds, capacity);
            dropped = Arrays.copyOf(dropped, capacity);
        }
        offsets[OFFSETS_PER_FIELD * fieldCount] = start;
    }

    final void onNameOctet(byte octet) {
        oddNames |= Octets.odd(octet);
    }

    final void endName(int end, FieldName kind) {
        offsets[OFFSETS_PER_FIELD * fieldCount + 1] = end;
        kinds[fieldCount] = kind;
        seenKinds |= 1L << kind.code();
        nameLengths |= 1L << (end - nameStart(fieldCount));
        dropped[fieldCount] = kind.hopByHop();
    }

    final void beginValue(int start) {
        offsets[OFFSETS_PER_FIELD * fieldCount + 2] = start;
    }

    final void endValue(byte[] b, int end) {
        int start = offsets[OFFSETS_PER_FIELD * fieldCount + 2];
        int p = end;
        while (p > start && Octets.space(b[p - 1])) {
            p--;
        }
        endField(p, kinds[fieldCount].authenticates() && AuthSchemes.connectionBased(b, start, p));
    }

    private void endField(int valueEnd, boolean authenticatesConnection) {
        offsets[OFFSETS_PER_FIELD * fieldCount + 3] = valueEnd;
        if (authenticatesConnection) {
            connectionAuth = true;
            dropped[fieldCount] = false;
        }
        fieldCount++;
    }
}
