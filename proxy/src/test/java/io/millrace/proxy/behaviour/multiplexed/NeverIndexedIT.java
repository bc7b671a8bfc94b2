package io.millrace.proxy.behaviour.multiplexed;

import static io.millrace.proxy.testing.Http2Client.END_HEADERS;
import static io.millrace.proxy.testing.Http2Client.END_STREAM;
import static io.millrace.proxy.testing.Http2Client.HEADERS;
import static io.millrace.proxy.testing.Http2Client.SETTINGS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.TestNode;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** RFC 7541 section 6.2.3, on the wire: HPACK libraries do not show the mark. Millrace sends no Huffman code. */
@ExtendWith(CleanState.class)
class NeverIndexedIT {
    private static final int PREFACE_BYTES = 24;
    private static final String COOKIE = "session=0123456789abcdef0123";

    @Test
    void markedHeadersStayMarkedInBothDirectionsAndOthersStayUnmarked() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                TestNode node = TestNode.start(1, """
                        listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, http2: { enabled: on }, pool: web } ]
                        pools: [ { name: web, upstream-protocol: h2, endpoints: [ "127.0.0.1:%d" ] } ]
                        """.formatted(server.getLocalPort()));
                Http2Client client = Http2Client.connect(node.web())) {
            server.setSoTimeout(30_000);
            client.frame(HEADERS, END_HEADERS | END_STREAM, 1, request(true));
            try (Socket backend = server.accept()) {
                backend.setSoTimeout(30_000);
                backend.getOutputStream().write(Http2Client.bytes(SETTINGS, 0, 0));
                backend.getInputStream().skipNBytes(PREFACE_BYTES);
                exchange(client, backend, 1, true);
                client.frame(HEADERS, END_HEADERS | END_STREAM, 3, request(false));
                exchange(client, backend, 3, false);
            }
        }
    }

    private static byte[] request(boolean marked) {
        return block(
                literal(false, ":method", "GET"),
                literal(false, ":scheme", "http"),
                literal(marked, ":authority", "a.test"),
                literal(marked, ":path", "/p"),
                literal(false, "x-open", "1"),
                literal(marked, "cookie", COOKIE),
                literal(false, "cookie", "a=b"),
                literal(marked, "x-key", "2"));
    }

    private static void exchange(Http2Client client, Socket backend, int stream, boolean marked) throws IOException {
        assertThat(nextHeaders(backend))
                .contains(
                        first(marked, 1) + string("a.test"),
                        first(marked, 4) + string("/p"),
                        literal(false, "x-open", "1"),
                        first(marked, 15) + (char) 17 + string(COOKIE + "; a=b"),
                        literal(marked, "x-key", "2"));

        String headers = literal(false, "x-open", "3") + literal(marked, "x-token", "4");
        byte[] response = block(literal(false, ":status", "204"), headers);
        backend.getOutputStream().write(Http2Client.bytes(HEADERS, END_HEADERS | END_STREAM, stream, response));
        assertThat(new String(client.next(HEADERS).payload(), ISO_8859_1)).contains(headers);
    }

    private static String nextHeaders(Socket backend) throws IOException {
        DataInputStream in = new DataInputStream(backend.getInputStream());
        while (true) {
            int lengthAndType = in.readInt();
            in.skipNBytes(5);
            byte[] payload = in.readNBytes(lengthAndType >>> 8);
            if ((lengthAndType & 0xff) == HEADERS) {
                return new String(payload, ISO_8859_1);
            }
        }
    }

    private static byte[] block(String... literals) {
        return String.join("", literals).getBytes(ISO_8859_1);
    }

    private static String literal(boolean marked, String name, String value) {
        return first(marked, 0) + string(name) + string(value);
    }

    private static String first(boolean marked, int nameIndex) {
        return Character.toString((marked ? 0x10 : 0) | nameIndex);
    }

    private static String string(String text) {
        return (char) text.length() + text;
    }
}
