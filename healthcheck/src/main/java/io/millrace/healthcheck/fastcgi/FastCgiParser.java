package io.millrace.healthcheck.fastcgi;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The reader of one response. It turns the CGI head into an HTTP/1.1 head, whose syntax the listener must check.
 *
 * <p>Limits: {@value #MAX_HEAD_BYTES} bytes of the head. It keeps nothing else.
 *
 * <p>Spec: FastCGI 1.0, sections 3.3, 5.5 and 6.2, and RFC 3875 section 6.
 */
@NullMarked
public final class FastCgiParser {

    /** Gets the parts of the response. Nothing follows {@link #onEnd}, {@link #onRefused} or {@link #onInvalid}. */
    public interface Listener {

        /** {@code headers} ends with the blank line. */
        void onHead(byte[] statusLine, byte[] headers, int headersLength);

        /** The next {@code bytes} of the body are at the reader index. */
        void onBody(ByteBuf in, int bytes);

        default void onStderr(ByteBuf in, int bytes) {}

        void onEnd();

        /** The server has no room for the request, and has not begun it. */
        void onRefused();

        void onInvalid(String reason);
    }

    static final int MAX_HEAD_BYTES = 64 * 1024;

    private static final int REQUEST_COMPLETE = 0;
    private static final int CANT_MPX_CONN = 1;
    private static final int OVERLOADED = 2;

    private static final byte[] OK = statusLine("200 OK");
    private static final byte[] FOUND = statusLine("302 Found");

    private final Listener listener;

    /** The last eight bytes of a record's header, or of the content of END_REQUEST. */
    private long word;

    private int headerBytes;
    private int type;
    private int contentLeft;
    private int paddingLeft;
    private boolean stopped;

    private byte[] head = new byte[256];
    private int headLength;
    private int lineStart;
    private int receivedHeadBytes;
    private byte @Nullable [] status;
    private boolean redirects;
    private boolean headComplete;

    public FastCgiParser(Listener listener) {
        this.listener = listener;
    }

    /** Whether any output has come, apart from STDERR. */
    public boolean begun() {
        return receivedHeadBytes > 0;
    }

    /** Reports nothing more. The listener may call it. */
    public void stop() {
        stopped = true;
    }

    public int heldBytes() {
        return head.length;
    }

    /** Consumes all of {@code in}, unless the response ends before. */
    public void read(ByteBuf in) {
        while (!stopped && in.isReadable()) {
            if (contentLeft > 0) {
                int start = in.readerIndex();
                int taken = readContent(in, Math.min(contentLeft, in.readableBytes()));
                in.readerIndex(start + taken);
                contentLeft -= taken;
            } else if (paddingLeft > 0) {
                int skipped = Math.min(paddingLeft, in.readableBytes());
                in.skipBytes(skipped);
                paddingLeft -= skipped;
            } else {
                word = word << 8 | in.readUnsignedByte();
                if (++headerBytes == Records.HEADER_BYTES) {
                    beginRecord();
                }
            }
        }
    }

    private void beginRecord() {
        headerBytes = 0;
        type = (int) (word >> 48 & 0xff);
        contentLeft = (int) (word >> 16 & 0xffff);
        paddingLeft = (int) (word >> 8 & 0xff);
        boolean expected = type == Records.STDOUT
                || type == Records.STDERR
                || (type == Records.END_REQUEST && contentLeft == Long.BYTES);
        if (word >>> 56 != Records.VERSION || (word >> 32 & 0xffff) != Records.REQUEST_ID || !expected) {
            invalid("not a FastCGI response");
        }
    }

    /** Returns how many of the bytes it has taken. */
    private int readContent(ByteBuf in, int bytes) {
        if (type == Records.END_REQUEST) {
            word = word << 8 | in.readUnsignedByte();
            if (contentLeft == 1) {
                end((int) (word >> 24 & 0xff));
            }
            return 1;
        }
        if (type == Records.STDERR) {
            listener.onStderr(in, bytes);
        } else if (headComplete) {
            listener.onBody(in, bytes);
        } else {
            return readHeadLine(in, bytes);
        }
        return bytes;
    }

    private void end(int protocolStatus) {
        stopped = true;
        if (protocolStatus == REQUEST_COMPLETE && headComplete) {
            listener.onEnd();
        } else if ((protocolStatus == OVERLOADED || protocolStatus == CANT_MPX_CONN) && !begun()) {
            listener.onRefused();
        } else {
            invalid(protocolStatus == REQUEST_COMPLETE ? "incomplete headers" : "protocol status " + protocolStatus);
        }
    }

    private int readHeadLine(ByteBuf in, int bytes) {
        int lineFeed = in.bytesBefore(bytes, (byte) '\n');
        int taken = lineFeed < 0 ? bytes : lineFeed + 1;
        receivedHeadBytes += taken;
        if (receivedHeadBytes > MAX_HEAD_BYTES) {
            invalid("headers too large");
            return taken;
        }
        if (headLength + taken > head.length) {
            head = Arrays.copyOf(head, Math.max(headLength + taken, 2 * head.length));
        }
        in.readBytes(head, headLength, taken);
        headLength += taken;
        if (lineFeed >= 0) {
            endLine();
        }
        return taken;
    }

    private void endLine() {
        if (headLength - lineStart <= (head[lineStart] == '\r' ? 2 : 1)) {
            headComplete = true;
            listener.onHead(status != null ? status : redirects ? FOUND : OK, head, headLength);
        } else if (lineStartsWith("status:")) {
            int start = lineStart + "status:".length();
            takeStatus(new String(head, start, headLength - start, ISO_8859_1).trim());
            headLength = lineStart;
        } else if (lineStartsWith("transfer-encoding:")) {
            // Records frame the body.
            headLength = lineStart;
        } else {
            redirects |= lineStartsWith("location:");
        }
        lineStart = headLength;
    }

    /** The first one counts. CGI has no interim responses. */
    private void takeStatus(String value) {
        if (value.isEmpty() || value.charAt(0) < '2' || value.charAt(0) > '9') {
            invalid("malformed Status header");
        } else if (status == null) {
            status = statusLine(value);
        }
    }

    /** The line feed ends the comparison with a shorter line. */
    private boolean lineStartsWith(String lowerCase) {
        int same = 0;
        while (same < lowerCase.length() && Character.toLowerCase(head[lineStart + same]) == lowerCase.charAt(same)) {
            same++;
        }
        return same == lowerCase.length();
    }

    private static byte[] statusLine(String status) {
        return ("HTTP/1.1 " + status + "\r\n").getBytes(ISO_8859_1);
    }

    private void invalid(String reason) {
        stopped = true;
        listener.onInvalid(reason);
    }
}
