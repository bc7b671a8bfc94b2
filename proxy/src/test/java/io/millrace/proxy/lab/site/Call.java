package io.millrace.proxy.lab.site;

/**
 * One request and its result. Times are on the clock of the {@link History}.
 *
 * @param connectedMillis the start of the first request on its connection
 * @param idleSinceMillis when its connection was last used, or the start for a new connection
 * @param detail the backend of a served request; otherwise what went wrong
 */
record Call(
        String user,
        String node,
        Service service,
        String path,
        long connectedMillis,
        long idleSinceMillis,
        long startMillis,
        long endMillis,
        Result result,
        String detail) {
    enum Result {
        SERVED,
        RATE_LIMITED,
        /** An error status. */
        ERROR,
        /** The port did not accept. */
        REFUSED,
        /** A reused connection ended before the response, or GOAWAY excluded the request. Clients retry both. */
        RETRYABLE,
        /** The TLS handshake failed, or a new connection ended before the response. */
        DROPPED,
        /** The response was visibly cut, or did not come in time. */
        BROKEN,
        /** The response looked complete, but is not the one for this request. */
        WRONG
    }

    boolean failed() {
        return result != Result.SERVED && result != Result.RATE_LIMITED;
    }

    @Override
    public String toString() {
        return "%d..%d ms %s at %s, %s: %s %s".formatted(startMillis, endMillis, user, node, path, result, detail);
    }
}
