package io.millrace.proxy.control.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** What a client gets. */
public sealed interface Answer {

    /** A complete body of some type. Ownership: the bytes are not changed any more. */
    record Whole(HttpResponseStatus status, String type, byte[] body) implements Answer {}

    /**
     * A body with status 200 that is written as each client reads it.
     *
     * @param heldBytes the memory that {@code body} keeps in use
     */
    record Large(String type, long length, int heldBytes, Supplier<InputStream> body) implements Answer {}

    /**
     * Events as they come, until the client leaves.
     *
     * @param after the id of the last one that the client knows; null for none
     */
    record Events(String after) implements Answer {}

    /** The events of a feed, until it ends or the client leaves. */
    record Streamed(Feed feed) implements Answer {}

    /** A response that comes later, without holding a work thread until then. */
    record Deferred(CompletionStage<Answer> response) implements Answer {}

    /** The response of one of the {@link Waits}. The connection completes it itself when the client leaves. */
    record Waiting(CompletableFuture<Answer> response) implements Answer {}

    /** The end of a wait that comes before its change: the call continues with this order. */
    record Continued(Route.Action order) implements Answer {}

    static Answer json(Object value) {
        return json(HttpResponseStatus.OK, value);
    }

    static Answer json(HttpResponseStatus status, Object value) {
        return new Whole(status, Json.CONTENT_TYPE, Json.bytes(value));
    }

    static Whole of(Problem problem) {
        return new Whole(problem.status(), "application/problem+json", Json.bytes(problem.text()));
    }
}
