package io.millrace.proxy.control.admin;

import io.netty.handler.codec.http.HttpResponseStatus;

/** A request that is not done, with the status and the words that say so. Spec: RFC 9457 gives the answer its form. */
public final class Problem extends Exception {

    private static final long serialVersionUID = 1L;

    private final transient HttpResponseStatus status;

    public Problem(HttpResponseStatus status, String detail) {
        super(detail, null, false, false);
        this.status = status;
    }

    HttpResponseStatus status() {
        return status;
    }

    /** The answer's body. */
    public record Text(String title, int status, String detail) {}

    Text text() {
        return new Text(status.reasonPhrase(), status.code(), getMessage());
    }
}
