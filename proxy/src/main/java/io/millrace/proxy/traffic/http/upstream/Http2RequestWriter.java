package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.h2.FieldEncoder;
import io.millrace.proxy.traffic.h2.Http2Stream;
import io.millrace.proxy.traffic.http.BackendCall;
import io.millrace.proxy.traffic.http.FieldLines;
import io.millrace.proxy.traffic.http.WebSocketHandshake;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.netty.buffer.ByteBuf;
import java.util.Locale;

/**
 * The head of a request as an endpoint gets it over HTTP/2: what {@link BackendCall#writeHead} says of it, as fields.
 *
 * <p>Threading: its worker; one serves all connections of it. Limits: keeps an array of at most {@value #RETAINED_BYTES} bytes.
 *
 * <p>Why by way of the text: what backends are told, and what is kept from them, is decided in one place for all versions of HTTP. The
 * way around costs one copy of some hundred bytes.
 *
 * <p>Spec: RFC 9113 sections 8.2 and 8.3.1, RFC 8441 section 4.
 */
final class Http2RequestWriter {

    private static final int RETAINED_BYTES = 16 * 1024;
    private static final byte[] CONNECT = FieldLines.ascii("CONNECT");
    private static final byte[] PROTOCOL = FieldLines.ascii(":protocol");
    private static final byte[] WEBSOCKET = FieldLines.ascii("websocket");
    private static final byte[] HOST = FieldLines.ascii("host");
    private static final byte[] TE = FieldLines.ascii("te");
    private static final byte[] TRAILERS = FieldLines.ascii("trailers");

    /** Fields that HTTP/2 has no use for, in lower case; the authority is a pseudo-field. */
    private static final byte[][] LEFT_OUT = {
        HOST, FieldLines.ascii("connection"), FieldLines.ascii("upgrade"), FieldLines.ascii("transfer-encoding")
    };

    private final Worker worker;
    private byte[] text = new byte[1024];

    Http2RequestWriter(Worker worker) {
        this.worker = worker;
    }

    /** Whether the head is no longer than the connection takes. */
    boolean fits(BackendCall call, Http2Upstream connection) {
        int fields = mostFields(call.head());
        if (connection.takesHead(call.maxHeadBytes(connection.endpoint()), fields)) {
            return true;
        }
        int length = writeText(call, connection);
        dropLongText();
        return connection.takesHead(length, fields);
    }

    /** With those that are added to it. */
    private static int mostFields(RequestHead head) {
        return head.fieldCount() + 16;
    }

    /** Writes the head, with the end of the stream when no body follows. A {@code tunnel} becomes an extended CONNECT. */
    void write(Http2Stream stream, BackendCall call, Http2Upstream connection, boolean tunnel) {
        RequestHead head = call.head();
        byte[] address = connection.endpoint().hostText();
        int length = writeText(call, connection);
        int fields = mostFields(head);
        connection.noteHead(length, fields);
        ByteBuf out = stream.beginFields(length + address.length + fields * FieldEncoder.FIELD_OVERHEAD_BYTES);
        writePseudoFields(out, head, address, connection.endpoint().secure(), tunnel);
        writeFields(out, head, length, tunnel);
        if (acceptsTrailers(head)) {
            FieldEncoder.field(
                    out, TE, 0, TE.length, TRAILERS, 0, TRAILERS.length, head.neverIndexed(TE, 0, TE.length));
        }
        stream.endFields(!tunnel && !bodyFollows(head));
        dropLongText();
    }

    private void dropLongText() {
        if (text.length > RETAINED_BYTES) {
            text = new byte[1024];
        }
    }

    /** Whether the end of the body will be told; that of one of no bytes is not. */
    private static boolean bodyFollows(RequestHead head) {
        return head.framing() == BodyFraming.CHUNKED || head.contentLength() > 0;
    }

    private int writeText(BackendCall call, Http2Upstream connection) {
        ByteBuf written = worker.spareBuffers().take(call.maxHeadBytes(connection.endpoint()));
        call.writeHead(written, connection.endpoint());
        int length = written.readableBytes();
        if (text.length < length) {
            text = new byte[Math.max(length, 2 * text.length)];
        }
        written.readBytes(text, 0, length);
        worker.spareBuffers().giveBack(written);
        return length;
    }

    private static void writePseudoFields(
            ByteBuf out, RequestHead head, byte[] address, boolean secure, boolean tunnel) {
        byte[] b = head.bytes();
        if (tunnel) {
            FieldEncoder.method(out, CONNECT, 0, CONNECT.length);
            FieldEncoder.pseudo(out, PROTOCOL, WEBSOCKET, 0, WEBSOCKET.length);
        } else {
            FieldEncoder.method(out, b, head.methodStart(), head.methodEnd());
        }
        FieldEncoder.scheme(out, secure);
        FieldEncoder.path(
                out,
                head.requestTargetPrefix(),
                head.requestTargetBytes(),
                head.requestTargetStart(),
                head.requestTargetEnd(),
                head.pathNeverIndexed());
        if (head.forwardedAuthorityEnd() > head.forwardedAuthorityStart()) {
            FieldEncoder.authority(
                    out,
                    b,
                    head.forwardedAuthorityStart(),
                    head.forwardedAuthorityEnd(),
                    head.neverIndexed(HOST, 0, HOST.length));
        } else {
            FieldEncoder.authority(out, address, 0, address.length, false);
        }
    }

    private void writeFields(ByteBuf out, RequestHead head, int length, boolean tunnel) {
        int from = lineEnd(0);
        while (text[from] != '\r') {
            int end = lineEnd(from);
            int colon = from;
            while (text[colon] != ':') {
                colon++;
            }
            if (!leftOut(from, colon, tunnel)) {
                FieldEncoder.line(out, text, from, colon, end - 2, head.neverIndexed(text, from, colon));
            }
            from = end;
        }
        assert from + 2 == length;
    }

    private int lineEnd(int from) {
        int p = from;
        while (text[p] != '\n') {
            p++;
        }
        return p + 1;
    }

    private boolean leftOut(int from, int to, boolean tunnel) {
        for (byte[] name : LEFT_OUT) {
            if (FieldLines.sameName(name, text, from, to)) {
                return true;
            }
        }
        return tunnel && FieldLines.sameName(WebSocketHandshake.KEY, text, from, to);
    }

    /** Whether the client has said that it takes trailers: gRPC servers insist on being told. */
    private static boolean acceptsTrailers(RequestHead head) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == FieldName.TE
                    && head.value(field).toLowerCase(Locale.ROOT).contains("trailers")) {
                return true;
            }
        }
        return false;
    }
}
