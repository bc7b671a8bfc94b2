package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.ReasonPhrases;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A response that Millrace makes itself. It is immutable and may be sent many times, unless its body is streamed.
 * Whoever returns one with a {@linkplain Builder#body(ByteBuf) shared body} passes on one reference each time.
 *
 * <p>The head is kept as HTTP/1.1 text and parsed like a backend's, so both take the same path to the client.
 */
@NullMarked
public final class LocalResponse implements Decision {

    private static final byte[] NO_BODY = {};

    /** Below the 64 KiB that the parser of response heads takes. */
    private static final int MAX_HEADER_BYTES = 60 * 1024;

    private final int status;
    private final byte[] head;
    private final byte[] body;
    private final @Nullable ByteBuf shared;
    private final @Nullable BodySource source;
    private final @Nullable String errorText;
    private final @Nullable String failure;
    private final Cause cause;

    private LocalResponse(Builder builder) {
        this.status = builder.status;
        boolean bodiless = status == 204 || status == 304 || !builder.declaresLength;
        String length = bodiless ? "" : "Content-Length: " + builder.length + "\r\n";
        String text = "HTTP/1.1 " + status + " " + ReasonPhrases.of(status) + "\r\n" + builder.headers + length;
        this.head = (text + "\r\n").getBytes(StandardCharsets.ISO_8859_1);
        this.body = builder.body;
        this.shared = builder.shared;
        this.source = builder.source;
        this.errorText = builder.errorText;
        this.failure = builder.failure;
        this.cause = builder.cause();
    }

    private LocalResponse(LocalResponse model, BodySource streamed) {
        this.status = model.status;
        this.head = model.head;
        this.body = NO_BODY;
        this.shared = null;
        this.source = streamed;
        this.errorText = model.errorText;
        this.failure = model.failure;
        this.cause = model.cause;
    }

    /** The same head with another body of the same length. */
    public LocalResponse withSource(BodySource streamed) {
        return new LocalResponse(this, streamed);
    }

    /** Starts a response with a status from 200 to 599. */
    public static Builder status(int status) {
        return new Builder(status);
    }

    /** Starts an error with one line of ASCII text. An error page may replace it, and gRPC gets its own form of it. */
    public static Builder error(int status, String text) {
        Builder builder = new Builder(status)
                .header("Content-Type", "text/plain; charset=utf-8")
                .body((status + " " + text + "\n").getBytes(StandardCharsets.US_ASCII));
        builder.errorText = text;
        return builder;
    }

    /** A gRPC response that consists of trailers only. */
    public static LocalResponse grpc(int grpcStatus, String message) {
        Builder builder = new Builder(200)
                .header("content-type", "application/grpc")
                .header("grpc-status", Integer.toString(grpcStatus))
                .header("grpc-message", message);
        builder.declaresLength = false;
        return builder.build();
    }

    public int status() {
        return status;
    }

    public boolean isError() {
        return errorText != null;
    }

    /** The text of an error; null for other responses. */
    public @Nullable String errorText() {
        return errorText;
    }

    /** The value of {@code %{failure}} in the access log. */
    public @Nullable String failure() {
        return failure;
    }

    /** What the client got. */
    public Cause cause() {
        return cause;
    }

    /** The body if it is an array, else empty. The array must not be changed. */
    public byte[] body() {
        return body;
    }

    /** The body if it is a shared buffer. Its indexes must not be moved. */
    public @Nullable ByteBuf shared() {
        return shared;
    }

    /** The body if it is streamed. */
    public @Nullable BodySource source() {
        return source;
    }

    /** Replaces the contents of {@code target} with this response's head. */
    public void writeTo(ResponseHead target) {
        target.reset();
        System.arraycopy(head, 0, target.room(head.length), 0, head.length);
        target.fed(head.length);
        if (target.advance() != Progress.COMPLETE) {
            throw new IllegalStateException("invalid local response: " + target.refusal());
        }
    }

    /** Collects the headers and the body. Content-Length is added. */
    public static final class Builder {

        private final int status;
        private final StringBuilder headers = new StringBuilder();
        private byte[] body = NO_BODY;
        private long length;
        private boolean declaresLength = true;
        private @Nullable ByteBuf shared;
        private @Nullable BodySource source;
        private @Nullable String errorText;
        private @Nullable String failure;
        private @Nullable Outcome outcome;

        private Builder(int status) {
            if (status < 200 || status > 599) {
                throw new IllegalArgumentException("status: " + status + " (expected: 200 to 599)");
            }
            this.status = status;
        }

        /** Adds a header, one byte for each character. Control characters in the value become spaces. */
        public Builder header(String name, String value) {
            headers.append(name).append(": ");
            for (int i = 0; i < value.length(); i++) {
                char c = value.charAt(i);
                headers.append(c < ' ' || c == 0x7f ? ' ' : c);
            }
            headers.append("\r\n");
            return this;
        }

        /** A body that is written at once, without backpressure, so it should be small. The array is not copied. */
        public Builder body(byte[] bytes) {
            body = bytes;
            length = bytes.length;
            return this;
        }

        /**
         * The readable bytes of a direct buffer that all workers may send at once, as fast as each client takes them.
         *
         * <p>Ownership: this takes no reference. Retain the buffer each time that the response is returned as a decision.
         */
        public Builder body(ByteBuf buffer) {
            shared = buffer;
            length = buffer.readableBytes();
            return this;
        }

        /** A body of exactly {@code bytes} bytes that is read as fast as the client takes it. */
        public Builder body(BodySource streamed, long bytes) {
            source = streamed;
            length = bytes;
            return this;
        }

        /** Sets {@code %{failure}} in the access log: one word such as {@code rate_limited}. */
        public Builder failure(String word) {
            failure = word;
            return this;
        }

        /** The outcome of a {@link #failure}. By default it is failed with a 5xx status, and otherwise refused. */
        public Builder outcome(Outcome result) {
            outcome = result;
            return this;
        }

        private Cause cause() {
            if (failure == null) {
                return status >= 500 ? Cause.LOCAL_5XX : errorText == null ? Cause.SERVED : Cause.LOCAL_4XX;
            }
            Outcome byStatus = status >= 500 ? Outcome.FAILED : Outcome.REFUSED;
            return new Cause(outcome == null ? byStatus : outcome, failure);
        }

        /** Headers can only grow too large by repeating the request, so the result is then 431. */
        public LocalResponse build() {
            if (headers.length() > MAX_HEADER_BYTES && source == null && shared == null) {
                return error(431, "request too large to repeat in the response").build();
            }
            return new LocalResponse(this);
        }
    }
}
