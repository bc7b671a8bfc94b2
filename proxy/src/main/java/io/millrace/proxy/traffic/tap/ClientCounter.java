package io.millrace.proxy.traffic.tap;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.tally.Course;
import java.net.InetAddress;
import java.util.IdentityHashMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * The running counts of {@code ctl clients} on one worker. A request or connection is counted when it ends, or else
 * when the count does. Its bytes count only from the start of the count.
 *
 * <p>Threading: the worker. Limits: for each count, its table and an entry for each transfer that ran at its start.
 */
@NullMarked
public final class ClientCounter {

    /** A connection, or the UDP flows of a worker. */
    public interface Source {
        void visitOpen(Visitor visitor);
    }

    /** Sees what is open. */
    public interface Visitor {
        void connection(InetAddress peer);

        /** An HTTP request, a tunnel or a TCP relay. */
        void request(InetAddress client, Course course);
    }

    private static final class Count {
        /** The bytes that running requests had moved before the count. */
        final IdentityHashMap<Course, Long> earlier = new IdentityHashMap<>();

        /** What ends during a visit is left out, because it may or may not have been visited. */
        int visits;

        CompletableFuture<Void> visit(Worker worker, Visitor visitor) {
            visits++;
            return worker.visitTraffic(Source.class, source -> source.visitOpen(visitor))
                    .whenComplete((_, _) -> visits--);
        }

        long takeBytes(Course course) {
            // The next request of its connection has the same course.
            Long before = earlier.isEmpty() ? null : earlier.remove(course);
            return bytes(course) - (before == null ? 0 : before);
        }
    }

    private final IdentityHashMap<ClientTable, Count> counts = new IdentityHashMap<>();

    private ClientCounter() {}

    /** Counts into {@code table} until {@link #finish}. */
    public static void start(Worker worker, ClientTable table) {
        TapPoint taps = TapPoint.of(worker);
        if (taps.counter == null) {
            taps.counter = new ClientCounter();
        }
        Count count = new Count();
        taps.counter.counts.put(table, count);
        var _ = count.visit(worker, new Visitor() {
            @Override
            public void connection(InetAddress peer) {}

            @Override
            public void request(InetAddress client, Course course) {
                count.earlier.put(course, bytes(course));
            }
        });
    }

    /** Adds what is still open. The table is the caller's once the result completes. */
    public static CompletableFuture<Void> finish(Worker worker, ClientTable table) {
        TapPoint taps = TapPoint.of(worker);
        IdentityHashMap<ClientTable, Count> counts = requireNonNull(taps.counter).counts;
        Count count = requireNonNull(counts.get(table));
        CompletableFuture<Void> visit = count.visit(worker, new Visitor() {
            @Override
            public void connection(InetAddress peer) {
                table.add(peer, 0, 0, 0, 1);
            }

            @Override
            public void request(InetAddress client, Course course) {
                table.add(client, 1, 0, count.takeBytes(course), 0);
            }
        });
        return visit.whenComplete((_, _) -> {
            counts.remove(table);
            if (counts.isEmpty()) {
                taps.counter = null;
            }
        });
    }

    private static long bytes(Course course) {
        return course.bytesIn() + course.bytesOut();
    }

    private static boolean isError(Cause cause) {
        return cause.outcome() != Outcome.SERVED && cause.outcome() != Outcome.COVERED;
    }

    /** An HTTP request or its tunnel has ended. */
    public void requestEnded(InetAddress client, Course course, Cause cause) {
        int errors = course.status() >= 400 || isError(cause) ? 1 : 0;
        counts.forEach((table, count) -> {
            long bytes = count.takeBytes(course);
            if (count.visits == 0) {
                table.add(client, 1, errors, bytes, 0);
            }
        });
    }

    /** A relay has ended, and with it its connection. */
    public void relayEnded(InetAddress client, Course course, Cause cause) {
        requestEnded(client, course, cause);
        connectionEnded(client, Cause.SERVED);
    }

    /** A connection or flow has ended, or was refused. The cause is {@code SERVED} if its requests have their own. */
    public void connectionEnded(InetAddress peer, Cause cause) {
        add(peer, 0, isError(cause) ? 1 : 0, 0, 1);
    }

    /** A client has sent a datagram. */
    public void datagramReceived(InetAddress client, int bytes) {
        add(client, 1, 0, bytes, 0);
    }

    /** A client's datagram has got no flow. */
    public void datagramRefused(InetAddress client) {
        add(client, 0, 1, 0, 0);
    }

    /** An endpoint has sent a datagram to a client. */
    public void datagramSent(InetAddress client, int bytes) {
        add(client, 0, 0, bytes, 0);
    }

    private void add(InetAddress client, int requests, int errors, int bytes, int connections) {
        counts.forEach((table, count) -> {
            if (count.visits == 0) {
                table.add(client, requests, errors, bytes, connections);
            }
        });
    }
}
