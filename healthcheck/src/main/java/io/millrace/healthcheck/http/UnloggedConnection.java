package io.millrace.healthcheck.http;

import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import org.apache.hc.client5.http.io.ManagedHttpClientConnection;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParserFactory;
import org.apache.hc.core5.http.impl.io.SocketHolder;
import org.apache.hc.core5.http.io.HttpMessageParser;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.io.Closer;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * HttpCore's connection, for HttpClient's pool. Why: the pool's default one logs headers and bodies at debug level.
 *
 * <p>Threading: one user; any thread may close it.
 */
@NullMarked
final class UnloggedConnection extends DefaultBHttpClientConnection implements ManagedHttpClientConnection {
    private static final int MAX_HEAD_BYTES = 384 << 10;

    /** The count applies to trailers. */
    private static final Http1Config LIMITS = Http1Config.custom()
            .setMaxLineLength(64 << 10)
            .setMaxHeaderCount(16)
            .build();

    UnloggedConnection() {
        super(LIMITS, null, null, null, null, null, new DefaultHttpResponseParserFactory() {
            @Override
            public HttpMessageParser<ClassicHttpResponse> create() {
                HttpMessageParser<ClassicHttpResponse> parser = super.create();
                return (buffer, in) -> parser.parse(buffer, new HeadStream(in));
            }
        });
    }

    /** By itself, the parser has no limit on the total size, and accepts headers that were cut off. */
    private static final class HeadStream extends FilterInputStream {
        private int bytes;

        HeadStream(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (bytes >= MAX_HEAD_BYTES) {
                throw new MessageConstraintException("the headers are too large");
            }
            int count = in.read(into, offset, length);
            if (count < 0) {
                throw new EOFException();
            }
            bytes += count;
            return count;
        }
    }

    @Override
    public void sendRequestEntity(ClassicHttpRequest request) throws HttpException {
        try {
            super.sendRequestEntity(request);
        } catch (IOException closedEarly) {
            // The server may have sent its reason first, such as status 413. Otherwise the next read fails.
        }
    }

    @Override
    public void flush() {
        try {
            super.flush();
        } catch (IOException closedEarly) {
            // As in sendRequestEntity.
        }
    }

    /** Spare bytes would be taken for the next response. */
    @Override
    public boolean isStale() throws IOException {
        return super.isStale() || isDataAvailable(Timeout.ONE_MILLISECOND);
    }

    @Override
    public @Nullable Socket getSocket() {
        SocketHolder holder = getSocketHolder();
        return holder == null ? null : holder.getSocket();
    }

    @Override
    public void passivate() {}

    @Override
    public void activate() {
        setSocketTimeout(Timeout.DISABLED);
    }

    @Override
    public void close() {
        close(CloseMode.IMMEDIATE);
    }

    /** Sends neither a reset nor a TLS alert, which could block. */
    @Override
    public void close(CloseMode mode) {
        SocketHolder holder = getSocketHolder();
        if (holder != null) {
            Closer.closeQuietly(holder.getBaseSocket());
            super.close(CloseMode.IMMEDIATE);
        }
    }
}
