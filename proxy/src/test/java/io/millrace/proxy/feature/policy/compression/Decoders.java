package io.millrace.proxy.feature.policy.compression;

import com.aayushatharva.brotli4j.decoder.BrotliInputStream;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.millrace.proxy.traffic.policy.ContentCoding;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;

/** The libraries' own decoders. */
final class Decoders {

    /** The largest window that RFC 9659 makes a client accept. */
    private static final int MAX_ZSTD_WINDOW_LOG = 23;

    private Decoders() {}

    /** Fails unless the compressed stream is complete. */
    static byte[] all(ContentCoding coding, byte[] compressed) throws IOException {
        try (InputStream in = open(coding, compressed)) {
            return in.readAllBytes();
        }
    }

    /** The start of a stream that has not ended. */
    static byte[] first(int bytes, ContentCoding coding, byte[] compressed) throws IOException {
        try (InputStream in = open(coding, compressed)) {
            byte[] start = new byte[bytes];
            if (coding != ContentCoding.BROTLI) {
                return Arrays.copyOf(start, in.readNBytes(start, 0, bytes));
            }
            // A bulk read of this decoder looks ahead, and fails at the end of the input.
            for (int i = 0; i < bytes; i++) {
                start[i] = (byte) in.read();
            }
            return start;
        }
    }

    private static InputStream open(ContentCoding coding, byte[] compressed) throws IOException {
        InputStream in = new ByteArrayInputStream(compressed);
        return switch (coding) {
            case ZSTD -> new ZstdInputStreamNoFinalizer(in).setLongMax(MAX_ZSTD_WINDOW_LOG);
            case BROTLI -> {
                BrotliInputStream brotli = new BrotliInputStream(in);
                brotli.enableEagerOutput();
                yield brotli;
            }
            case GZIP -> new GZIPInputStream(in);
        };
    }
}
