package io.millrace.bench.request;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.bench.compare.fixture.BrowserRequest;
import io.millrace.bench.load.RequestVariants;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The bytes that one client sends, before TLS. The requests are encoded in advance and repeat. */
@NullMarked
final class RequestScript {

    private static final int REQUESTS = 128;
    private static final String HOST = "127.0.0.1:9400";
    private static final int END_STREAM_AND_HEADERS = 0x5;
    private static final int ACK = 0x1;

    private final Workload workload;
    private final List<byte[]> requests = new ArrayList<>();
    private int sent;

    RequestScript(Workload workload, Random random) throws Http2Exception {
        this.workload = workload;
        // As h2load does, the repeated workload keeps the path and the token out of the HPACK table.
        Set<String> unindexed = workload.varied ? Set.of() : Set.of(":path", "authorization");
        Http2HeadersEncoder encoder =
                new DefaultHttp2HeadersEncoder((name, value) -> unindexed.contains(name.toString()), false, 64, 0);
        BrowserRequest request = workload.varied ? BrowserRequest.varied() : BrowserRequest.repeated();
        for (int i = 0; i < REQUESTS; i++) {
            if (i > 1 && !workload.varied) {
                requests.add(requests.get(1));
                continue;
            }
            String path = RequestVariants.filled(request.path(), random);
            List<String> headers = request.headers().stream()
                    .map(header -> RequestVariants.filled(header, random))
                    .toList();
            requests.add(workload.http2 ? headerBlock(encoder, path, headers) : head(path, headers));
        }
    }

    private static byte[] head(String path, List<String> headers) {
        return ("GET " + path + " HTTP/1.1\r\nHost: " + HOST + "\r\n" + String.join("\r\n", headers) + "\r\n\r\n")
                .getBytes(ISO_8859_1);
    }

    /** The blocks can repeat, because an encoder refers only to entries that it has inserted itself. */
    private static byte[] headerBlock(Http2HeadersEncoder encoder, String path, List<String> lines)
            throws Http2Exception {
        Http2Headers headers = new DefaultHttp2Headers()
                .method("GET")
                .scheme("https")
                .authority(HOST)
                .path(path);
        for (String line : lines) {
            int colon = line.indexOf(':');
            headers.add(line.substring(0, colon).toLowerCase(Locale.ROOT), line.substring(colon + 2));
        }
        ByteBuf block = PooledByteBufAllocator.DEFAULT.directBuffer();
        try {
            encoder.encodeHeaders(1, headers, block);
            return ByteBufUtil.getBytes(block);
        } finally {
            block.release();
        }
    }

    /** Writes one request for each stream. */
    void writeNext(ByteBuffer out) {
        if (!workload.http2) {
            out.put(requests.get(sent++ % REQUESTS));
            return;
        }
        if (sent == 0) {
            out.put(ByteBufUtil.getBytes(Http2CodecUtil.connectionPrefaceBuf()));
            frame(out, 0, Http2FrameTypes.SETTINGS, 0, 0);
            frame(out, 0, Http2FrameTypes.SETTINGS, ACK, 0);
        }
        if (sent % REQUESTS == 0) {
            frame(out, Integer.BYTES, Http2FrameTypes.WINDOW_UPDATE, 0, 0).putInt(REQUESTS * MemoryBackend.BODY_BYTES);
        }
        for (int i = 0; i < workload.streams(); i++) {
            byte[] block = requests.get(sent % REQUESTS);
            frame(out, block.length, Http2FrameTypes.HEADERS, END_STREAM_AND_HEADERS, 2 * sent + 1)
                    .put(block);
            sent++;
        }
    }

    private static ByteBuffer frame(ByteBuffer out, int length, int type, int flags, int stream) {
        return out.putInt((length << Byte.SIZE) | type).put((byte) flags).putInt(stream);
    }
}
