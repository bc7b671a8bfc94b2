package io.millrace.proxy.control.admin;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.NullMarked;

/** A response body that is held compressed, and expanded block by block as a client reads. Threading: filled, then shared. */
@NullMarked
public final class CompressedBody {
    static final int BLOCK_BYTES = 256 << 10;

    private static final int STREAM_BYTES = 8 << 10;

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Block(byte[] compressed, int length) {}

    private final List<Block> blocks = new ArrayList<>();
    private long length;

    CompressedBody() {}

    /** Appends the content of the buffer, and empties it. */
    void moveFrom(ByteBuf text) {
        length += text.readableBytes();
        while (text.isReadable()) {
            var block = new ByteArrayOutputStream();
            int blockLength = Math.min(BLOCK_BYTES, text.readableBytes());
            Deflater deflater = new Deflater(Deflater.BEST_SPEED);
            try (var out = new DeflaterOutputStream(block, deflater, STREAM_BYTES)) {
                text.readBytes(out, blockLength);
            } catch (IOException bug) {
                throw new UncheckedIOException(bug);
            } finally {
                deflater.end();
            }
            blocks.add(new Block(block.toByteArray(), blockLength));
        }
        text.clear();
    }

    long length() {
        return length;
    }

    /** The memory that a slow client keeps in use. */
    int heldBytes() {
        return BLOCK_BYTES
                + blocks.stream().mapToInt(block -> block.compressed.length).sum();
    }

    /** Writes it to the channel of the promise, after the response's head. */
    void send(ChannelPromise sent) {
        send(0, sent);
    }

    private void send(int index, ChannelPromise sent) {
        if (index == blocks.size()) {
            var unused = sent.channel().writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT, sent);
            return;
        }
        try (var in = new InflaterInputStream(new ByteArrayInputStream(blocks.get(index).compressed))) {
            byte[] text = new byte[blocks.get(index).length];
            int read = in.readNBytes(text, 0, text.length);
            var unused = sent.channel()
                    .writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(text, 0, read)))
                    .addListener(written -> {
                        if (written.isSuccess()) {
                            sent.channel().eventLoop().execute(() -> send(index + 1, sent));
                        } else {
                            sent.tryFailure(written.cause());
                        }
                    });
        } catch (IOException bug) {
            sent.tryFailure(bug);
        }
    }
}
