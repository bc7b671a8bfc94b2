package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.ShortText;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/** What requests and answers have in common when their heads are written. */
public final class FieldLines {

    static final byte[] CHUNKED = ascii("Transfer-Encoding: chunked\r\n");
    private static final byte[] UPGRADE = ascii("Connection: Upgrade\r\nUpgrade: ");

    private static final byte[] CONTENT_TYPE = ascii("content-type");
    private static final byte[] GRPC = ascii("application/grpc");
    private static final byte[] GRPC_WEB = ascii("application/grpc-web");

    private static final int CRLF = '\r' << 8 | '\n';

    private FieldLines() {}

    public static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    static void endLine(ByteBuf out) {
        out.writeShort(CRLF);
    }

    /** Writes the bytes from {@code start} to {@code end} of a head; nothing for a negative start. */
    static void writeRun(ByteBuf out, Head head, int start, int end) {
        if (start >= 0) {
            out.writeBytes(head.bytes(), start, end - start);
        }
    }

    static void writeValue(ByteBuf out, Head head, int field) {
        writeRun(out, head, head.valueStart(field), head.valueEnd(field));
    }

    /** Whether the name of a field is {@code lowerCase} in any case. */
    public static boolean isNamed(byte[] lowerCase, Head head, int field) {
        return sameName(lowerCase, head.bytes(), head.nameStart(field), head.nameEnd(field));
    }

    /** Whether the name from {@code from} to {@code to} is {@code lowerCase} in any case. */
    public static boolean sameName(byte[] lowerCase, byte[] b, int from, int to) {
        return ShortText.equalAnyCase(lowerCase, b, from, to);
    }

    /** Whether the content of a message is that of gRPC. */
    public static boolean isGrpc(Head head) {
        return contentTypeStartsWith(head, GRPC);
    }

    static boolean isGrpcWeb(Head head) {
        return contentTypeStartsWith(head, GRPC_WEB);
    }

    private static boolean contentTypeStartsWith(Head head, byte[] prefix) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (isNamed(CONTENT_TYPE, head, field)) {
                return valueStartsWith(head, field, prefix);
            }
        }
        return false;
    }

    /** False for a negative {@code field}. */
    static boolean valueStartsWith(Head head, int field, byte[] lowerCase) {
        return field >= 0
                && Octets.startsAnyCase(lowerCase, head.bytes(), head.valueStart(field), head.valueEnd(field));
    }

    /** Writes the one Upgrade field of a head, with the Connection field it needs. */
    static void writeUpgrade(ByteBuf out, Head head) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == FieldName.UPGRADE) {
                out.writeBytes(UPGRADE);
                writeValue(out, head, field);
                endLine(out);
                return;
            }
        }
    }
}
