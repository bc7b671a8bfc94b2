package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.ReasonPhrases;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.ResponseHead;

/**
 * The fields of an answer in HTTP/2, made into the text of the same answer in HTTP/1.1, which the parser of that then judges.
 *
 * <p>What HTTP/1.1 has no words for is judged here: the one pseudo-field, the case of names, fields about a connection, and every byte that
 * could end a line. The agreement to an extended CONNECT becomes the 101 that it stands for.
 *
 * <p>Threading: its worker; one serves all connections of it, since a block is decompressed within one call. Limits: a list of more than
 * {@code maxListBytes} (RFC 9113 section 6.5.2) is read to its end and not kept; the number of fields is for the parser to bound.
 *
 * <p>Spec: RFC 9113 section 8.3.2, RFC 8441 section 5.
 */
public final class ResponseText implements FieldReceiver {

    private static final byte[] VERSION = FieldOctets.ascii("HTTP/1.1 ");
    private static final byte[] SWITCHING = FieldOctets.ascii(
            "101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-accept: ");
    private static final int SWITCHING_FIELDS = 3;
    private static final byte[] STATUS = FieldOctets.ascii(":status");
    private static final byte[] SWITCHING_STATUS = FieldOctets.ascii("101");

    private ResponseHead head;
    private byte[] websocketAccept;
    private int maxListBytes;
    private int listBytes;
    private int fieldCount;
    private boolean statusSeen;
    private Refusal refusal;

    /**
     * Makes ready for the next block.
     *
     * @param target where the text goes
     * @param acceptOrNull what the handshake is to say if the answer agrees to an extended CONNECT; null when there was none
     */
    public void begin(ResponseHead target, int maximumListBytes, byte[] acceptOrNull) {
        head = target;
        websocketAccept = acceptOrNull;
        maxListBytes = maximumListBytes;
        listBytes = 0;
        fieldCount = 0;
        statusSeen = false;
        refusal = null;
    }

    @Override
    public void field(DecodedHeader line) {
        listBytes += line.listedBytes();
        if (refusal == null && listBytes > maxListBytes) {
            refusal = Refusal.HEAD_TOO_LARGE;
        }
        if (refusal != null) {
            return;
        }
        boolean sound = statusSeen ? takeField(line) : takeStatus(line);
        if (!sound) {
            refusal = Refusal.MALFORMED_HTTP2;
        }
    }

    /** The three digits; that they are such is for the parser to see, once nothing among them can end the line. 101 is not in HTTP/2. */
    private boolean takeStatus(DecodedHeader line) {
        if (!line.nameIs(STATUS)
                || line.valueLength() != 3
                || !line.isValidPseudo()
                || line.valueStartsAnyCase(SWITCHING_STATUS)) {
            return false;
        }
        statusSeen = true;
        add(VERSION);
        if (websocketAccept != null && isSuccess(line.bytes(), line.valueStart())) {
            add(SWITCHING);
            add(websocketAccept);
            fieldCount = SWITCHING_FIELDS;
        } else {
            head.feed(line.bytes(), line.valueStart(), line.valueLength());
            add(' ');
            addReasonPhrase(line.bytes(), line.valueStart());
        }
        endLine();
        return true;
    }

    /** HTTP/2 has no reason phrase. An empty one is valid in HTTP/1.1, but some clients take it for a failure. */
    private void addReasonPhrase(byte[] b, int status) {
        String phrase = ReasonPhrases.of(100 * (b[status] - '0') + 10 * (b[status + 1] - '0') + (b[status + 2] - '0'));
        for (int i = 0; i < phrase.length(); i++) {
            add(phrase.charAt(i));
        }
    }

    private static boolean isSuccess(byte[] b, int status) {
        return b[status] == '2' && isDigit(b[status + 1]) && isDigit(b[status + 2]);
    }

    private static boolean isDigit(byte octet) {
        return octet >= '0' && octet <= '9';
    }

    private boolean takeField(DecodedHeader line) {
        boolean sound = line.isValidRegular() && !line.isConnectionSpecific();
        if (sound) {
            head.feed(line.bytes(), line.start(), line.length());
            if (line.neverIndexed()) {
                head.markNeverIndexed(fieldCount);
            }
            fieldCount++;
        }
        return sound;
    }

    /** Completes the text, for the parser to judge. Returns why the answer is not passed on in any case; null if it may be. */
    public Refusal end() {
        if (refusal == null && !statusSeen) {
            refusal = Refusal.MALFORMED_HTTP2;
        }
        if (refusal == null) {
            endLine();
        }
        head = null;
        return refusal;
    }

    private void add(byte[] text) {
        head.feed(text, 0, text.length);
    }

    private void add(char octet) {
        head.room(1)[head.filled()] = (byte) octet;
        head.fed(1);
    }

    private void endLine() {
        add('\r');
        add('\n');
    }
}
