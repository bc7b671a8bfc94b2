package io.millrace.proxy.net.loop;

/**
 * How a client's connection stands, for display.
 *
 * @param client address and port, as far as is known yet
 * @param endpoint host and port of the one that it has to do with now; null for none, or several
 * @param receivedBytes from the client, without those that were sent again; negative where nobody knows
 * @param sentBytes that the client has acknowledged; negative where nobody knows
 */
public record ConnectionStatus(
        String listener, String client, String endpoint, long ageNanos, long receivedBytes, long sentBytes) {

    /** Both ways together, as far as anybody knows. */
    long bytes() {
        return Math.max(0, receivedBytes) + Math.max(0, sentBytes);
    }
}
