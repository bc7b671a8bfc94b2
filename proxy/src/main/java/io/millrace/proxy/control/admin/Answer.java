package io.millrace.proxy.control.admin;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletionStage;

/** What a client gets. */
public sealed interface Answer {

    /** A complete body of some type. Ownership: the bytes are not changed any more. */
    record Whole(HttpResponseStatus status, String type, byte[] body) implements Answer {}

    /** A complete body with status 200, in a buffer that its owner reuses. Each connection retains it until it has been sent. */
    record Buffered(String type, ByteBuf body) implements Answer {}

    /** A body with status 200 that is too large to hold uncompressed. */
    record Large(String type, CompressedBody body) implements Answer {}

    /**
     * Events as they come, until the client leaves.
     *
     * @param after the id of the last one that the client knows; null for none
     */
    record Events(String after) implements Answer {}

    /** The events of a feed, until it ends or the client leaves. */
    record Streamed(Feed feed) implements Answer {}

    /** The response to an order that finishes later, without holding a work thread until then. */
    record Deferred(CompletionStage<Answer> response) implements Answer {}

    static Answer json(Object value) {
        return json(HttpResponseStatus.OK, value);
    }

    static Answer json(HttpResponseStatus status, Object value) {
        return new Whole(status, "application/json", Json.bytes(value));
    }

    static Whole of(Problem problem) {
        return new Whole(problem.status(), "application/problem+json", Json.bytes(problem.text()));
    }
}
