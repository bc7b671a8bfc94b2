package io.millrace.proxy.traffic.tap;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The traffic of one client, or of all, during a count. */
@NullMarked
public record ClientTraffic(
        @JsonPropertyDescription("An address, or the IPv6 /64 of several; missing in a total") @Nullable
        String address,

        @JsonPropertyDescription("HTTP requests, relayed TCP connections and the client's UDP datagrams")
        long requests,

        @JsonPropertyDescription("Statuses from 400, and whatever failed or was turned away")
        long errors,

        @JsonPropertyDescription("In both directions; of HTTP, only bodies")
        long bytes,

        @JsonPropertyDescription("Connections and UDP flows that were open or were refused")
        long connections) {

    /** What clients are ranked by. */
    public enum Order {
        REQUESTS,
        ERRORS,
        BYTES,
        CONNECTIONS;

        long of(long requests, long errors, long bytes, long connections) {
            return switch (this) {
                case REQUESTS -> requests;
                case ERRORS -> errors;
                case BYTES -> bytes;
                case CONNECTIONS -> connections;
            };
        }

        public long of(ClientTraffic traffic) {
            return of(traffic.requests, traffic.errors, traffic.bytes, traffic.connections);
        }
    }
}
