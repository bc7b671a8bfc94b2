package io.millrace.proxy.lab.site;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.NullMarked;

/** The writes of a run, as clients and servers saw them, on the clock of the {@link History}. Threading: any thread. */
@NullMarked
final class Writes {
    /** @param result the name of the server that confirmed it; otherwise what went wrong */
    record Sent(long id, String node, String pool, long startMillis, long endMillis, String result) {
        boolean served() {
            return StandbySite.SERVERS.contains(result);
        }

        @Override
        public String toString() {
            return "%d..%d ms write %d to %s at %s: %s".formatted(startMillis, endMillis, id, pool, node, result);
        }
    }

    /** A write that has reached a server, even if its client got no response. */
    record Received(long id, String node, String pool, String server, long atMillis) {
        @Override
        public String toString() {
            return "%d ms write %d to %s from %s reached the %s".formatted(atMillis, id, pool, node, server);
        }
    }

    final Queue<Sent> sent = new ConcurrentLinkedQueue<>();
    final Queue<Received> received = new ConcurrentLinkedQueue<>();
}
