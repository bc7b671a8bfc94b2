package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;

/**
 * What the opening of a WebSocket says in HTTP/1.1, and HTTP/2 has no words for.
 *
 * <p>Threading: any. Spec: RFC 6455 section 4.2.2, RFC 8441 section 5.
 */
public final class WebSocketHandshake {

    public static final byte[] KEY = FieldLines.ascii("sec-websocket-key");

    private static final String MAGIC = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    private WebSocketHandshake() {}

    /** The Sec-WebSocket-Accept that answers a request for a WebSocket; null when {@code head} is none. */
    public static byte[] acceptOrNull(RequestHead head) {
        if (!head.upgradeRequested() || head.method() != Method.GET || head.hasBody()) {
            return null;
        }
        String key = null;
        boolean websocket = false;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == FieldName.UPGRADE) {
                websocket = head.value(field).equalsIgnoreCase("websocket");
            } else if (FieldLines.isNamed(KEY, head, field)) {
                key = head.value(field);
            }
        }
        return websocket && key != null ? accept(key) : null;
    }

    private static byte[] accept(String key) {
        try {
            MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
            return Base64.getEncoder().encode(sha1.digest((key + MAGIC).getBytes(StandardCharsets.ISO_8859_1)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("no SHA-1, which every Java platform has", e);
        }
    }
}
