package io.millrace.proxy.cli.rehearsal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;

/** The HTTP/2 requests of a rehearsal, one at a time on one plain connection. */
@NullMarked
final class Http2Rehearsal {
    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);

    /** GET http://www.example.com/ with a Huffman-coded authority, from RFC 7541, C.4.1. */
    private static final byte[] REQUEST = HexFormat.of().parseHex("828684418cf1e3c2e5f23a6ba0ab90f4ff");

    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;

    private Http2Rehearsal() {}

    static void run(InetSocketAddress address, LoopbackServer server, int requests) throws IOException {
        try (Socket connection = new Socket()) {
            connection.setTcpNoDelay(true);
            connection.setSoTimeout(server.patienceMillis());
            connection.connect(address, server.patienceMillis());
            OutputStream out = connection.getOutputStream();
            DataInputStream in = new DataInputStream(connection.getInputStream());
            out.write(PREFACE);
            out.write(frame(SETTINGS, 0, 0, new byte[0]));
            for (int i = 0; i < requests; i++) {
                out.write(frame(HEADERS, END_STREAM | END_HEADERS, 2 * i + 1, REQUEST));
                server.serve();
                skipResponse(in);
            }
        }
    }

    private static byte[] frame(int type, int flags, int stream, byte[] payload) {
        return ByteBuffer.allocate(9 + payload.length)
                .putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload)
                .array();
    }

    private static void skipResponse(DataInputStream in) throws IOException {
        for (boolean last = false; !last; ) {
            int lengthAndType = in.readInt();
            int flags = in.readUnsignedByte();
            in.skipNBytes(Integer.BYTES + (long) (lengthAndType >>> 8));
            last = (lengthAndType & 0xff) == DATA && (flags & END_STREAM) != 0;
        }
    }
}
