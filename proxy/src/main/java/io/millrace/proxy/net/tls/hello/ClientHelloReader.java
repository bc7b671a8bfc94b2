package io.millrace.proxy.net.tls.hello;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;

/**
 * The reading of a ClientHello, in pieces as they come, out of as many records as it is spread over.
 *
 * <p>It takes the records of the message and none behind them, and refuses with the first byte that shows it. What it has taken is
 * kept as it came, for whoever answers the client in the end: an engine, or a backend.
 *
 * <p>Threading: one thread. Limits: {@value #MAX_BYTES} bytes with the headers of the records, and at most twice of what has come.
 * Spec: RFC 8446, sections 4.1.2 and 5.1; records of TLS 1.2 look the same.
 */
public final class ClientHelloReader {

    /** More than clients with post-quantum keys send, which are below 3 KiB, also in records of a few bytes. */
    public static final int MAX_BYTES = 32 * 1024;

    private static final byte[] NOTHING = new byte[0];
    private static final int FIRST_BYTES = 64;
    private static final int RECORD_HEADER_BYTES = 5;
    private static final int MESSAGE_HEADER_BYTES = 4;
    private static final int MAX_RECORD_BYTES = 16 * 1024;
    private static final int HANDSHAKE_RECORD = 22;
    private static final int VERSION_MAJOR = 3;
    private static final int CLIENT_HELLO = 1;

    /*
     *   bytes:   | header | part of the message | header | part of the message |
     *                                            ^recordStart                   ^length
     *
     * Each step takes bytes up to the next place where something is known: the end of a record's header, and the end of the record.
     * The message's own header, which says how long it is, may be cut by records too, and is put together on the way.
     */
    private byte[] bytes = NOTHING;
    private int length;
    private int recordStart;
    private int messageBytes;
    private int messageHeader;

    /**
     * Takes what belongs to the message.
     *
     * @return what it says, or why it is none; null while more is needed, and then nothing is left in {@code in}. Not to be called again
     *     after that.
     */
    public HelloOutcome readOrNull(ByteBuf in) {
        HelloOutcome outcome = null;
        while (outcome == null && in.isReadable()) {
            outcome = length == 0 || bytes[0] != HANDSHAKE_RECORD ? takeFirstByte(in) : takeRecord(in);
        }
        return outcome;
    }

    /** What was taken, as it came. */
    public ByteBuf taken() {
        return Unpooled.wrappedBuffer(bytes, 0, length);
    }

    /** Memory in use for what was taken; none before the first byte. */
    public int heldBytes() {
        return bytes.length;
    }

    private HelloOutcome takeFirstByte(ByteBuf in) {
        take(in, 1);
        return bytes[0] == HANDSHAKE_RECORD ? null : OtherSpeech.refusalOrNull(bytes, length);
    }

    private HelloOutcome takeRecord(ByteBuf in) {
        int bodyStart = recordStart + RECORD_HEADER_BYTES;
        if (bodyStart >= MAX_BYTES) {
            return HelloRefusal.TOO_LONG;
        }
        if (length < bodyStart) {
            take(in, bodyStart - length);
            return recordRefusalOrNull();
        }
        int recordEnd = bodyStart + bodyBytes(recordStart);
        if (recordEnd > MAX_BYTES) {
            return HelloRefusal.TOO_LONG;
        }
        HelloRefusal refusal = null;
        if (messageBytes < MESSAGE_HEADER_BYTES) {
            refusal = takeMessageHeader(in);
        } else {
            messageBytes += take(in, recordEnd - length);
        }
        return refusal != null ? refusal : outcomeOrNull(recordEnd);
    }

    private HelloRefusal recordRefusalOrNull() {
        if (bytes[recordStart] != HANDSHAKE_RECORD) {
            return HelloRefusal.OTHER_RECORD;
        }
        if (length > recordStart + 1 && bytes[recordStart + 1] != VERSION_MAJOR) {
            return HelloRefusal.OTHER_VERSION;
        }
        if (length < recordStart + RECORD_HEADER_BYTES) {
            return null;
        }
        int bodyBytes = bodyBytes(recordStart);
        if (bodyBytes == 0) {
            return HelloRefusal.EMPTY_RECORD;
        }
        return bodyBytes > MAX_RECORD_BYTES ? HelloRefusal.LONG_RECORD : null;
    }

    private int bodyBytes(int record) {
        return (bytes[record + 3] & 0xff) << 8 | bytes[record + 4] & 0xff;
    }

    private HelloRefusal takeMessageHeader(ByteBuf in) {
        take(in, 1);
        messageBytes++;
        messageHeader = messageHeader << 8 | bytes[length - 1] & 0xff;
        if (messageBytes == 1 && messageHeader != CLIENT_HELLO) {
            return HelloRefusal.OTHER_MESSAGE;
        }
        return messageBytes == MESSAGE_HEADER_BYTES && totalBytes() > MAX_BYTES ? HelloRefusal.TOO_LONG : null;
    }

    /** Of the message with its header, which is known. */
    private int totalBytes() {
        return MESSAGE_HEADER_BYTES + (messageHeader & 0xff_ffff);
    }

    private HelloOutcome outcomeOrNull(int recordEnd) {
        boolean headerKnown = messageBytes >= MESSAGE_HEADER_BYTES;
        if (headerKnown && messageBytes + recordEnd - length > totalBytes()) {
            return HelloRefusal.MORE_IN_RECORD;
        }
        if (headerKnown && messageBytes == totalBytes()) {
            byte[] message = message();
            return new HelloParser(message, MESSAGE_HEADER_BYTES).outcome();
        }
        recordStart = length == recordEnd ? recordEnd : recordStart;
        return null;
    }

    /** The message out of its records. */
    private byte[] message() {
        byte[] message = new byte[messageBytes];
        int put = 0;
        for (int record = 0; record < length; ) {
            int body = bodyBytes(record);
            System.arraycopy(bytes, record + RECORD_HEADER_BYTES, message, put, body);
            put += body;
            record += RECORD_HEADER_BYTES + body;
        }
        return message;
    }

    private int take(ByteBuf in, int most) {
        int taken = Math.min(in.readableBytes(), most);
        if (length + taken > bytes.length) {
            int next = Math.max(FIRST_BYTES, Math.max(length + taken, 2 * bytes.length));
            bytes = Arrays.copyOf(bytes, Math.min(MAX_BYTES, next));
        }
        in.readBytes(bytes, length, taken);
        length += taken;
        return taken;
    }
}
