package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.net.loop.ConnectionStatus;
import java.util.concurrent.TimeUnit;

/** A client's connection. */
public record ConnectionReport(
        @JsonPropertyDescription("For a disconnect on this node; an upgrade changes it")
        Long id,

        String listener,
        String client,

        @JsonPropertyDescription("Current endpoint; missing if there is none, or more than one")
        String endpoint,

        long ageMillis,

        @JsonPropertyDescription("Bytes from the client; missing if the kernel does not report them")
        Long receivedBytes,

        @JsonPropertyDescription("Bytes that the client has acknowledged; missing if the kernel does not report them")
        Long sentBytes) {

    public static ConnectionReport of(ConnectionStatus connection) {
        return new ConnectionReport(
                connection.id(),
                connection.listener(),
                connection.client(),
                connection.endpoint(),
                TimeUnit.NANOSECONDS.toMillis(connection.ageNanos()),
                knownOrNull(connection.receivedBytes()),
                knownOrNull(connection.sentBytes()));
    }

    private static Long knownOrNull(long bytes) {
        return bytes < 0 ? null : bytes;
    }
}
