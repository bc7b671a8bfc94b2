package io.millrace.proxy.cli.warmup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Sends two HTTP/2 streams at a time. Every connection sends the same bytes, so they are encoded only once. */
@NullMarked
final class Http2Client implements Client {

    private static final int STREAMS = 2;
    private static final int HEADER_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

    /** In HPACK, 200 is index 8 of the static table, and 302 a literal after two bytes. */
    private static final byte STATUS_200 = (byte) 0x88;

    private static final int STATUS_302 = 0x333032;

    private final Connections.Connection connection;
    private final Iterator<byte[]> script;

    private Http2Client(Connections.Connection connection, Iterator<byte[]> script) {
        this.connection = connection;
        this.script = script;
    }

    static Factory factory(Connections connections, Shape.Listener listener, List<Request> requests)
            throws IOException {
        List<byte[]> script = new ArrayList<>();
        ByteBuf out = PooledByteBufAllocator.DEFAULT.directBuffer();
        try (DefaultHttp2HeadersEncoder hpack =
                new DefaultHttp2HeadersEncoder(Http2HeadersEncoder.NEVER_SENSITIVE, true, 16, 4)) {
            out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
            frame(out, 6, Http2FrameTypes.SETTINGS, 0, 0)
                    .writeShort(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE)
                    .writeInt(1 << 22);
            frame(out, 0, Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0);
            for (int i = 0; i < requests.size(); i++) {
                if (i % 16 == 0) {
                    frame(out, 4, Http2FrameTypes.WINDOW_UPDATE, 0, 0).writeInt(1 << 22);
                }
                Request request = requests.get(i);
                int stream = 2 * i + 1;
                int start = out.writerIndex();
                frame(
                        out,
                        0,
                        Http2FrameTypes.HEADERS,
                        Http2Flags.END_HEADERS | (request.body().isEmpty() ? Http2Flags.END_STREAM : 0),
                        stream);
                hpack.encodeHeaders(stream, headers(request, listener), out);
                out.setMedium(start, out.writerIndex() - start - HEADER_BYTES);
                if (!request.body().isEmpty()) {
                    frame(out, request.body().length(), Http2FrameTypes.DATA, Http2Flags.END_STREAM, stream)
                            .writeCharSequence(request.body(), US_ASCII);
                }
                if (i % STREAMS == STREAMS - 1) {
                    script.add(ByteBufUtil.getBytes(out));
                    out.clear();
                }
            }
        } catch (Http2Exception e) {
            throw new IOException(e);
        } finally {
            out.release();
        }
        return node -> new Http2Client(connections.open(node, listener, "h2"), script.iterator());
    }

    private static Http2Headers headers(Request request, Shape.Listener listener) {
        Http2Headers headers = new DefaultHttp2Headers(false)
                .method(request.method())
                .scheme(listener.protocol().word())
                .authority(request.authority())
                .path(request.path());
        request.headers()
                .forEach((name, value) -> headers.add(
                        name.toLowerCase(Locale.ROOT),
                        name.equals("Cookie") ? List.of(value.split("; ", -1)) : List.of(value)));
        return headers;
    }

    private static ByteBuf frame(ByteBuf out, int length, int type, int flags, int stream) {
        return out.writeMedium(length).writeByte(type).writeByte(flags).writeInt(stream);
    }

    @Override
    public void send() throws IOException {
        if (!script.hasNext()) {
            throw new EOFException("all requests are sent");
        }
        connection.write(script.next());
    }

    @Override
    public boolean receive() throws IOException {
        ByteBuf in = connection.read();
        boolean served = false;
        for (int open = STREAMS; open > 0 || in.isReadable(); ) {
            while (!in.isReadable(HEADER_BYTES)
                    || !in.isReadable(HEADER_BYTES + in.getUnsignedMedium(in.readerIndex()))) {
                connection.readMore();
            }
            int length = in.readUnsignedMedium();
            int type = in.readByte();
            int flags = in.readByte();
            int at = in.skipBytes(Integer.BYTES).readerIndex();
            if (type == Http2FrameTypes.RST_STREAM || type == Http2FrameTypes.GO_AWAY) {
                throw new EOFException("reset by the node");
            }
            served |= type == Http2FrameTypes.HEADERS
                    && (in.getByte(at) == STATUS_200 || in.getMedium(at + 2) == STATUS_302);
            if (type <= Http2FrameTypes.HEADERS && (flags & Http2Flags.END_STREAM) != 0) {
                open--;
            }
            in.skipBytes(length);
        }
        return served;
    }

    @Override
    public void close() {
        connection.close();
    }
}
