package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.ChunkReader;
import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.TrailerRule;
import io.netty.buffer.ByteBuf;

/**
 * The fields behind a body, made into whole lines of HTTP/1.1, and back.
 *
 * <p>What its {@link TrailerRule} does not let pass is left out, as it is of trailers in HTTP/1.1.
 *
 * <p>Threading: its worker; one serves all connections of it. Limits: what counts more than {@code maxListBytes} or {@code maxFields} is
 * malformed. Spec: RFC 9113 section 8.1, RFC 9110 section 6.5.1.
 */
public final class TrailerText implements FieldReceiver {

    private static final byte[] LAST_CHUNK = {'0', '\r', '\n'};

    /** Trailers travel as bare lines, so a never-indexed one has a tab after its colon. That is white space to any parser. */
    public static final byte NEVER_INDEXED = '\t';

    private final Text text = new Text();
    private final ChunkReader reader;
    private int maxListBytes;
    private int maxFields;
    private int listBytes;
    private int fieldCount;
    private boolean malformed;

    /** @param rule for the fields to pass on */
    public TrailerText(TrailerRule rule) {
        reader = new ChunkReader(rule);
    }

    /** Makes ready for the next block. */
    public void begin(int maximumListBytes, int maximumFields) {
        maxListBytes = maximumListBytes;
        maxFields = maximumFields;
        listBytes = 0;
        fieldCount = 0;
        malformed = false;
        text.clear();
        text.add(LAST_CHUNK);
    }

    @Override
    public void field(DecodedHeader line) {
        listBytes += line.listedBytes();
        malformed |= listBytes > maxListBytes || ++fieldCount > maxFields || !line.isValidRegular();
        if (!malformed) {
            text.add(line.bytes(), line.start(), line.length());
            if (line.neverIndexed()) {
                text.bytes()[text.length() - line.length() + line.nameLength() + 1] = NEVER_INDEXED;
            }
        }
    }

    /** Completes the block. Returns whether it may be passed on. */
    public boolean end() {
        if (malformed) {
            return false;
        }
        text.add('\r').add('\n');
        reader.reset(maxListBytes, maxFields);
        for (int i = 0; i < text.length() && reader.refusal() == null; i++) {
            reader.step(text.bytes()[i]);
        }
        return reader.complete();
    }

    /** The lines to pass on; null for none. Ownership: valid until the next block begins. */
    public byte[] linesOrNull() {
        return reader.trailersLength() > 0 ? reader.trailers() : null;
    }

    public int length() {
        return reader.trailersLength();
    }

    /** Writes whole lines for HTTP/1.1, without the marks of HTTP/2. */
    public static void writePlain(ByteBuf out, byte[] lines, int length) {
        int start = out.writerIndex();
        out.writeBytes(lines, 0, length);
        boolean inName = true;
        for (int i = 0; i < length; i++) {
            if (inName && lines[i] == ':' && lines[i + 1] == NEVER_INDEXED) {
                out.setByte(start + i + 1, ' ');
            }
            inName = inName ? lines[i] != ':' : lines[i] == '\n';
        }
    }

    /** How many bytes {@link #encode} writes at most. */
    static int bound(int length) {
        return 2 * length + FieldEncoder.FIELD_OVERHEAD_BYTES;
    }

    /** Writes whole lines of HTTP/1.1, which are known to be sound, as fields. */
    static void encode(ByteBuf out, byte[] lines, int length) {
        int from = 0;
        while (from < length) {
            int colon = from;
            while (lines[colon] != ':') {
                colon++;
            }
            int end = colon;
            while (lines[end] != '\r') {
                end++;
            }
            FieldEncoder.line(out, lines, from, colon, end, lines[colon + 1] == NEVER_INDEXED);
            from = end + 2;
        }
    }
}
