package io.millrace.proxy.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.testing.tls.Hellos;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntFunction;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/** The ways in which a client or its backend can make a node hold memory, each within the node's limits. */
public enum StalledLoad {
    REQUEST_HEADS("web", "head"),
    REQUEST_TRAILERS("web", "request"),
    PIPELINED_BYTES("web", "request"),
    UPLOADS("web", "request"),
    DOWNLOADS("web", "request"),
    RESPONSE_HEADS("web", "request"),
    TUNNELS("web", "relay"),
    TCP_RELAYS("raw", "relay"),
    PROXY_HEADERS("proxied", "handshake"),
    CLIENT_HELLOS("secure", "handshake"),
    TLS_HANDSHAKES("secure", "handshake"),
    /** A complete handshake and a part of a record. */
    TLS_RECORDS("secure", "connection"),
    HTTP2_CONTINUATIONS("web", "head"),
    /** Streams whose few compressed bytes expand to heads of 60 KB. */
    HTTP2_HEADS("web", "request"),
    /** Streams with full windows, each waiting for a TLS handshake that the backend never continues. */
    HTTP2_UPLOADS("web", "request"),
    HTTP2_DOWNLOADS("web", "request");

    private static final int STREAMS = 100;
    private static final int FRAME_BYTES = 16_000;
    private static final String LARGE_HEADER = "X-Large: " + "x".repeat(60_000);

    private final String listener;
    private final String shedKind;

    StalledLoad(String listener, String shedKind) {
        this.listener = listener;
        this.shedKind = shedKind;
    }

    /** The listener of {@link StalledPeers#config} to which it connects. */
    public String listener() {
        return listener;
    }

    /** The label under which the node counts it when it is shed. */
    public String shedKind() {
        return shedKind;
    }

    /** Whether each connection opens a hundred streams. */
    public boolean multiplexed() {
        return this == HTTP2_HEADS || this == HTTP2_UPLOADS || this == HTTP2_DOWNLOADS;
    }

    /** Whether it fills the kernel's socket buffers before the node holds anything. */
    public boolean fillsSockets() {
        return this == UPLOADS || this == DOWNLOADS || this == TUNNELS || this == TCP_RELAYS;
    }

    /** What the client sends. It never reads. */
    byte[] bytes() throws SSLException {
        return switch (this) {
            case REQUEST_HEADS -> ascii(head("GET /ok") + LARGE_HEADER);
            case REQUEST_TRAILERS ->
                ascii(head("POST /hold") + "Transfer-Encoding: chunked\r\n\r\n0\r\n" + LARGE_HEADER);
            case PIPELINED_BYTES -> ascii(head("GET /hold") + "\r\n" + head("GET /ok") + LARGE_HEADER);
            case UPLOADS -> withBulk(head("POST /hold") + "Transfer-Encoding: chunked\r\n\r\nfffffff\r\n");
            case DOWNLOADS -> ascii(head("GET /download") + "\r\n");
            case RESPONSE_HEADS -> ascii(head("GET /head") + "\r\n");
            case TUNNELS -> ascii(head("GET /tunnel") + "Connection: upgrade\r\nUpgrade: bulk\r\n\r\n");
            case TCP_RELAYS -> withBulk(head("GET /download") + "\r\n");
            case PROXY_HEADERS ->
                Arrays.copyOf(Hellos.join(ascii("\r\n\r\n\0\r\nQUIT\n"), Hellos.bytes(0x21, 0x11, 0x3e, 0x80)), 15_000);
            case CLIENT_HELLOS -> Arrays.copyOf(largeHello(), 30_000);
            case TLS_HANDSHAKES -> realHello();
            case TLS_RECORDS -> Arrays.copyOf(Hellos.bytes(23, 3, 3, 0x40, 0), 16_000);
            case HTTP2_CONTINUATIONS -> unfinishedBlock();
            case HTTP2_HEADS -> streams(StalledLoad::expandingHead);
            case HTTP2_UPLOADS -> streams(StalledLoad::upload);
            case HTTP2_DOWNLOADS -> streams(id -> headers(id, Http2Client.END_STREAM, request("GET", "/download")));
        };
    }

    private static String head(String methodAndPath) {
        return methodAndPath + " HTTP/1.1\r\nHost: a\r\n";
    }

    private static byte[] ascii(String text) {
        return text.getBytes(ISO_8859_1);
    }

    private static byte[] withBulk(String head) {
        return Arrays.copyOf(ascii(head), StalledPeers.BULK_BYTES);
    }

    private static byte[] largeHello() {
        return Hellos.records(Hellos.hello().extension(21, new byte[31_000]).message(), Hellos.RECORD);
    }

    private static byte[] realHello() throws SSLException {
        SSLEngine engine = TlsClients.context().createSSLEngine();
        engine.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        return Arrays.copyOf(hello.array(), hello.position());
    }

    private static ByteArrayOutputStream preface() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
        out.writeBytes(Http2Client.bytes(Http2Client.SETTINGS, 0, 0));
        return out;
    }

    private static byte[] unfinishedBlock() {
        ByteArrayOutputStream out = preface();
        out.writeBytes(Http2Client.bytes(Http2Client.HEADERS, 0, 1, new byte[FRAME_BYTES]));
        for (int frame = 0; frame < 6; frame++) {
            out.writeBytes(Http2Client.bytes(Http2Client.CONTINUATION, 0, 1, new byte[FRAME_BYTES]));
        }
        return out.toByteArray();
    }

    private static byte[] streams(IntFunction<byte[]> stream) {
        ByteArrayOutputStream out = preface();
        for (int id = 1; id < 2 * STREAMS; id += 2) {
            out.writeBytes(stream.apply(id));
        }
        return out.toByteArray();
    }

    private static byte[] request(String method, String path) {
        return Http2Client.block(Http2Client.request(method, path));
    }

    private static byte[] headers(int id, int flags, byte[] block) {
        return Http2Client.bytes(Http2Client.HEADERS, flags | Http2Client.END_HEADERS, id, block);
    }

    /** The first stream puts a header of 3,967 bytes into the HPACK table. Each refers to it fourteen times. */
    private static byte[] expandingHead(int id) {
        byte[] entry = Hellos.join(Hellos.bytes(0x40, 1, 'x', 0x7f, 0x80, 30), ascii("v".repeat(3967)));
        byte[] references = new byte[14];
        Arrays.fill(references, (byte) 0xbe);
        byte[] block = Hellos.join(request("GET", "/hold"), id == 1 ? entry : new byte[0], references);
        return headers(id, Http2Client.END_STREAM, block);
    }

    private static byte[] upload(int id) {
        byte[] data = Http2Client.bytes(Http2Client.DATA, 0, id, new byte[FRAME_BYTES]);
        return Hellos.join(headers(id, 0, request("POST", "/silent")), data, data, data, data);
    }
}
