package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.traffic.h2.FieldReceiver;
import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.handler.codec.http3.DefaultHttp3Headers;
import io.netty.handler.codec.http3.Http3Headers;
import io.netty.util.AsciiString;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Converts between Netty's header objects and the lines that the rest of the proxy uses. */
@NullMarked
final class HeaderLines {
    private HeaderLines() {}

    static void feed(Http3Headers headers, FieldReceiver receiver) {
        DecodedHeader line = new DecodedHeader();
        byte[] bytes = new byte[256];
        for (Map.Entry<CharSequence, CharSequence> header : headers) {
            AsciiString name = AsciiString.of(header.getKey());
            AsciiString value = AsciiString.of(header.getValue());
            int length = name.length() + value.length() + DecodedHeader.SYNTAX_BYTES;
            bytes = length > bytes.length ? new byte[length] : bytes;
            name.copy(0, bytes, 0, name.length());
            bytes[name.length()] = ':';
            bytes[name.length() + 1] = ' ';
            value.copy(0, bytes, name.length() + 2, value.length());
            bytes[length - 2] = '\r';
            bytes[length - 1] = '\n';
            line.inspect(bytes, name.length(), value.length());
            receiver.field(line);
        }
    }

    /** The values share the head's bytes, so the result must be encoded at once. */
    static Http3Headers ofResponse(int status, ResponseHead head) {
        Http3Headers headers = new DefaultHttp3Headers(false).status(AsciiString.of(Integer.toString(status)));
        byte[] bytes = head.bytes();
        for (int field = 0; field < head.fieldCount(); field++) {
            if (!head.dropped(field)) {
                headers.add(
                        view(bytes, head.nameStart(field), head.nameEnd(field)).toLowerCase(),
                        view(bytes, head.valueStart(field), head.valueEnd(field)));
            }
        }
        return headers;
    }

    /** Takes whole lines that are known to be valid. */
    static Http3Headers ofTrailers(byte[] lines, int length) {
        Http3Headers headers = new DefaultHttp3Headers(false);
        AsciiString text = view(lines, 0, length);
        for (int from = 0; from < length; ) {
            int colon = text.indexOf(':', from);
            int end = text.indexOf('\r', colon);
            headers.add(
                    view(lines, from, colon).toLowerCase(),
                    view(lines, colon + 1, end).trim());
            from = end + 2;
        }
        return headers;
    }

    private static AsciiString view(byte[] bytes, int from, int to) {
        return new AsciiString(bytes, from, to - from, false);
    }
}
