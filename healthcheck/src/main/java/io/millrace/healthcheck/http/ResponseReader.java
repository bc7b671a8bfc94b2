package io.millrace.healthcheck.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Netty's decoder for one response on a blocking stream. Its buffers are on the heap. Threading: one thread. */
@NullMarked
final class ResponseReader extends HttpResponseDecoder {
    private static final int READ_BYTES = 8 << 10;
    private static final int MAX_HEADER_BYTES = 384 << 10;

    private final InputStream in;
    private final boolean bodiless;
    private final ByteBuf unparsed = Unpooled.buffer(READ_BYTES);
    private final Deque<ByteBuffer> body;
    private @Nullable HttpResponse head;
    private boolean begun;
    private boolean complete;

    /** Adds the parts of the body to {@code body} as they arrive. */
    ResponseReader(InputStream in, String method, Deque<ByteBuffer> body) {
        super(new HttpDecoderConfig().setMaxHeaderSize(MAX_HEADER_BYTES).setStrictLineParsing(false));
        this.in = in;
        this.bodiless = method.equals("HEAD") || method.equals("CONNECT");
        this.body = body;
    }

    @Override
    protected boolean isContentAlwaysEmpty(HttpMessage message) {
        return bodiless || super.isContentAlwaysEmpty(message);
    }

    /** Skips interim responses. */
    HttpResponse awaitHead() throws IOException {
        while (head == null) {
            receive();
        }
        return head;
    }

    /** Waits for more bytes, and decodes them. */
    void receive() throws IOException {
        if (unparsed.discardReadBytes().writeBytes(in, READ_BYTES) < 0) {
            if (head == null || HttpUtil.isContentLengthSet(head) || HttpUtil.isTransferEncodingChunked(head)) {
                throw new EOFException();
            }
            HttpUtil.setKeepAlive(head, false);
            complete = true;
        }
        begun = true;
        int before = -1;
        while (!complete && unparsed.isReadable() && unparsed.readerIndex() != before) {
            before = unparsed.readerIndex();
            List<Object> parts = new ArrayList<>();
            try {
                decode(null, unparsed, parts);
            } catch (Exception quotesTheResponse) {
                throw new ProtocolException();
            }
            for (Object part : parts) {
                accept(part);
            }
        }
    }

    private void accept(Object part) throws ProtocolException {
        if (!(part instanceof HttpObject decoded) || decoded.decoderResult().isFailure()) {
            throw new ProtocolException();
        } else if (part instanceof HttpResponse response && response.status().code() >= 200) {
            head = response;
        } else if (part instanceof HttpContent content && head != null) {
            body.add(ByteBuffer.wrap(ByteBufUtil.getBytes(content.content())));
            content.release();
            complete = part instanceof LastHttpContent;
        }
    }

    boolean begun() {
        return begun;
    }

    boolean complete() {
        return complete;
    }

    /** Whether the connection can take another request. */
    boolean reusable() {
        return complete && head != null && HttpUtil.isKeepAlive(head) && !unparsed.isReadable();
    }
}
