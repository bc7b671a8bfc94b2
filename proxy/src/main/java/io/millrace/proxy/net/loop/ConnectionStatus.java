package io.millrace.proxy.net.loop;

/**
 * How a client's connection stands, for display.
 *
 * @param id one of the {@link ConnectionIds}
 * @param client address and port, as far as is known yet
 * @param endpoint host and port of the one that it has to do with now; null for none, or several
 * @param receivedBytes from the client, without those that were sent again; negative where nobody knows
 * @param sentBytes that the client has acknowledged; negative where nobody knows
 */
public record ConnectionStatus(
        long id, String listener, String client, String endpoint, long ageNanos, long receivedBytes, long sentBytes) {

    /** The status of a connection before it is listed. */
    public ConnectionStatus(
            String listener, String client, String endpoint, long ageNanos, long receivedBytes, long sentBytes) {
        this(ConnectionIds.NONE, listener, client, endpoint, ageNanos, receivedBytes, sentBytes);
    }

    ConnectionStatus withId(long assigned) {
        return new ConnectionStatus(assigned, listener, client, endpoint, ageNanos, receivedBytes, sentBytes);
    }

    /** Both ways together, as far as anybody knows. */
    long bytes() {
        return Math.max(0, receivedBytes) + Math.max(0, sentBytes);
    }
}
