package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a client may speak whose first bytes are not HTTP/1, with the key that would serve it. */
@NullMarked
enum OtherProtocol {
    HTTP_2("the client speaks HTTP/2 (expected: http2: { enabled: on } on the listener, and ALPN with TLS)"),
    TLS("the client speaks TLS (expected: an http:// URL, or protocol: https on the listener)"),
    PROXY("the client sends a PROXY header (expected: proxy-protocol on the listener)");

    private static final int SIGNATURE_BYTES = 12;

    final String message;

    OtherProtocol(String message) {
        this.message = message;
    }

    static @Nullable OtherProtocol of(RequestHead refused) {
        String start = new String(
                refused.bytes(), 0, Math.min(refused.filled(), SIGNATURE_BYTES), StandardCharsets.ISO_8859_1);
        if (start.startsWith("PRI * ")) {
            return HTTP_2;
        } else if (start.startsWith("\026\003")) {
            return TLS;
        }
        return start.startsWith("PROXY ") || start.equals("\r\n\r\n\0\r\nQUIT\n") ? PROXY : null;
    }
}
