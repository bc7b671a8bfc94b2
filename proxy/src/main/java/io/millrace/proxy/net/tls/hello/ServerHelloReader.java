package io.millrace.proxy.net.tls.hello;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/**
 * The reading of the session id that a server gives to its client, out of the first bytes of its answer, which go on as they came.
 *
 * <p>TLS 1.3 has sessions of another kind: what stands in that place there only repeats what the client said, and is passed over.
 *
 * <p>Threading: one thread. Limits: {@value #MAX_BYTES} bytes; a longer message, or one in several records, has no session id for us.
 * Errors: none; what is no ServerHello gives no session id.
 * <br>Spec: RFC 5246, section 7.4.1.3; RFC 8446, sections 4.1.3 and 4.2.1.
 */
public final class ServerHelloReader {

    /** With the extensions that servers send: a ServerHello of TLS 1.2 is below 150 bytes. */
    static final int MAX_BYTES = 512;

    private static final int HEADERS_BYTES = 9;
    private static final int HANDSHAKE_RECORD = 22;
    private static final int SERVER_HELLO = 2;
    private static final int VERSION_AND_RANDOM_BYTES = 34;
    private static final int CIPHER_AND_COMPRESSION_BYTES = 3;
    private static final int SUPPORTED_VERSIONS = 43;

    private final byte[] bytes = new byte[MAX_BYTES];
    private int length;
    private String sessionId = "";

    /** Looks at what has come, and takes nothing out of it. Returns whether more is needed. */
    public boolean wantsMore(ByteBuf in) {
        int taken = Math.min(in.readableBytes(), MAX_BYTES - length);
        in.getBytes(in.readerIndex(), bytes, length, taken);
        length += taken;
        if (length < HEADERS_BYTES) {
            return length == 0 || bytes[0] == HANDSHAKE_RECORD;
        }
        HelloBytes headers = new HelloBytes(bytes, 0, HEADERS_BYTES);
        boolean handshake = headers.int8() == HANDSHAKE_RECORD;
        headers.int16();
        int recordEnd = 5 + headers.int16();
        boolean hello = headers.int8() == SERVER_HELLO;
        int end = HEADERS_BYTES + (headers.int8() << 16 | headers.int16());
        if (!handshake || !hello || end > recordEnd || end > MAX_BYTES) {
            return false;
        }
        if (length < end) {
            return true;
        }
        parse(new HelloBytes(Arrays.copyOfRange(bytes, HEADERS_BYTES, end), 0, end - HEADERS_BYTES));
        return false;
    }

    private void parse(HelloBytes message) {
        message.skip(VERSION_AND_RANDOM_BYTES);
        String given = message.block8().latin1();
        message.skip(CIPHER_AND_COMPRESSION_BYTES);
        boolean older = true;
        HelloBytes extensions = message.remaining() > 0 ? message.block16() : message;
        while (extensions.remaining() > 0) {
            older &= extensions.int16() != SUPPORTED_VERSIONS;
            extensions.block16();
        }
        sessionId = older && !message.malformed() ? given : "";
    }

    /** The session id, each byte of it one character; empty for none, or none yet. */
    public String sessionId() {
        return sessionId;
    }
}
