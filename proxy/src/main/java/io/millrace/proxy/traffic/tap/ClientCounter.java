package io.millrace.proxy.traffic.tap;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.tally.Course;
import java.net.InetAddress;
import java.util.IdentityHashMap;
import java.util.Map;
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

    /** For each count, the bytes that running requests had moved before it. */
    private final Map<ClientTable, Map<Course, Long>> counts = new IdentityHashMap<>();

    private ClientCounter() {}

    /** Counts into {@code table} until {@link #finish}. */
    public static void start(Worker worker, ClientTable table) {
        Map<Course, Long> earlier = new IdentityHashMap<>();
        visit(worker, new Visitor() {
            @Override
            public void connection(InetAddress peer) {}

            @Override
            public void request(InetAddress client, Course course) {
                earlier.put(course, bytes(course));
            }
        });
        TapPoint taps = TapPoint.of(worker);
        if (taps.counter == null) {
            taps.counter = new ClientCounter();
        }
        taps.counter.counts.put(table, earlier);
    }

    /** Adds what is still open, and leaves the table to the caller. */
    public static void finish(Worker worker, ClientTable table) {
        TapPoint taps = TapPoint.of(worker);
        ClientCounter counter = taps.counter;
        Map<Course, Long> earlier = counter == null ? null : counter.counts.remove(table);
        if (counter == null || earlier == null) {
            return;
        }
        taps.counter = counter.counts.isEmpty() ? null : counter;
        visit(worker, new Visitor() {
            @Override
            public void connection(InetAddress peer) {
                table.add(peer, 0, 0, 0, 1);
            }

            @Override
            public void request(InetAddress client, Course course) {
                table.add(client, 1, 0, bytesSince(earlier, course), 0);
            }
        });
    }

    private static void visit(Worker worker, Visitor visitor) {
        worker.traffic(Source.class).forEach(source -> source.visitOpen(visitor));
    }

    private static long bytes(Course course) {
        return course.bytesIn() + course.bytesOut();
    }

    private static long bytesSince(Map<Course, Long> earlier, Course course) {
        // The next request of its connection has the same course.
        Long before = earlier.isEmpty() ? null : earlier.remove(course);
        return bytes(course) - (before == null ? 0 : before);
    }

    private static boolean isError(Cause cause) {
        return cause.outcome() != Outcome.SERVED && cause.outcome() != Outcome.COVERED;
    }

    /** An HTTP request or its tunnel has ended. */
    public void requestEnded(InetAddress client, Course course, Cause cause) {
        int errors = course.status() >= 400 || isError(cause) ? 1 : 0;
        counts.forEach((table, earlier) -> table.add(client, 1, errors, bytesSince(earlier, course), 0));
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
        counts.keySet().forEach(table -> table.add(client, requests, errors, bytes, connections));
    }
}
