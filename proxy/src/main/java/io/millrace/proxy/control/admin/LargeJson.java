package io.millrace.proxy.control.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A report that grows with the configuration, as a response. A large one is held compressed, because megabytes that wait
 * for a client would reach the old generation. Threading: one thread.
 */
@NullMarked
public final class LargeJson extends OutputStream {
    static final int MAX_PLAIN_BYTES = 256 << 10;

    private final ByteArrayOutputStream held = new ByteArrayOutputStream();
    private final Runnable pace;
    private @Nullable Compressor compressor;
    private long length;

    private LargeJson(Runnable pace) {
        this.pace = pace;
    }

    /** The response with a report. {@code pace} runs every few kilobytes. */
    public static Answer of(Object report, Runnable pace) {
        LargeJson body = new LargeJson(pace);
        try (body) {
            Json.write(report, body);
        } catch (IOException bug) {
            throw new UncheckedIOException(bug);
        }
        byte[] bytes = body.held.toByteArray();
        return body.compressor == null
                ? new Answer.Whole(HttpResponseStatus.OK, Json.CONTENT_TYPE, bytes)
                : new Answer.Large(
                        Json.CONTENT_TYPE,
                        body.length,
                        bytes.length,
                        () -> new InflaterInputStream(new ByteArrayInputStream(bytes)));
    }

    @Override
    public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) throws IOException {
        length += count;
        if (compressor == null && length > MAX_PLAIN_BYTES) {
            byte[] plain = held.toByteArray();
            held.reset();
            compressor = new Compressor(held);
            compressor.write(plain);
        }
        (compressor == null ? held : compressor).write(bytes, offset, count);
        pace.run();
    }

    @Override
    public void close() throws IOException {
        if (compressor != null) {
            compressor.close();
        }
    }

    private static final class Compressor extends DeflaterOutputStream {
        Compressor(OutputStream out) {
            super(out);
            def.setLevel(Deflater.BEST_SPEED);
        }
    }
}
