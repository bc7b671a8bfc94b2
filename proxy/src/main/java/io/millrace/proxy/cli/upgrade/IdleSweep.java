package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Worker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Closes the connections of one draining worker that neither carry data nor await a response. Threading: that worker. */
@NullMarked
final class IdleSweep {
    private record Seen(long bytes, long closeAtNanos) {}

    private final DrainLimits limits;
    private Map<DownstreamConnection, Seen> seen = Map.of();
    private boolean first = true;

    IdleSweep(DrainLimits limits) {
        this.limits = limits;
    }

    /** Returns how many it has closed. */
    int run(Worker worker, long elapsedNanos) {
        Map<DownstreamConnection, Seen> next = new HashMap<>();
        List<DownstreamConnection> idle = new ArrayList<>();
        // A later connection is that of a client who has waited for its turn, and it gets its first request.
        long unseenClosesNanos = first ? limits.grace().toNanos() : limits.closeAtNanos(elapsedNanos);
        Map<DownstreamConnection, Seen> before = seen;
        worker.connections().forEach(connection -> {
            ConnectionStatus status = connection.status();
            long bytes = status.receivedBytes() + status.sentBytes() + connection.bufferedBytesSent();
            Seen last = before.getOrDefault(connection, new Seen(bytes, unseenClosesNanos));
            Seen now = bytes == last.bytes() && !connection.awaitsResponse()
                    ? last
                    : new Seen(bytes, limits.closeAtNanos(elapsedNanos));
            next.put(connection, now);
            if (elapsedNanos >= now.closeAtNanos()) {
                idle.add(connection);
            }
        });
        seen = next;
        idle.forEach(DownstreamConnection::abort);
        if (elapsedNanos >= limits.grace().toNanos()) {
            // This process learns of no reload or purge, so its credentials and cache may be out of date.
            worker.connections().forEach(connection -> {
                if (first || before.containsKey(connection)) {
                    connection.refuseNewRequests();
                }
            });
        }
        first = false;
        return idle.size();
    }
}
