package io.millrace.proxy.backend.upstream;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The connections of one worker to one endpoint that are shared by exchanges, those that are being opened, and who waits for room.
 *
 * <p>Threading: that worker. Limits: connections and waiters are bounded by what the callers of {@link #lacks} and {@link #tryAwait} say; how
 * long a waiter waits is its own business. Connections that are spared come on top, each with an exchange that it still carries.
 *
 * <p>Why the first one with room, and not the one that carries least: what is not needed becomes idle, grows old and leaves.
 */
public final class SharedUpstreams {

    /*
     *             tryAwait                     opened, room again
     *   waiter ─────────────> waiting ──────────────────────────────> onRoom
     *                            ├──nothing is left to wait for─────> onNoRoom: looks for an endpoint anew
     *                            ├──no exchanges are taken for now──> onNoRoom
     *                            ├──the only opening has failed─────> onConnectFailed
     *                            └──the endpoint wants HTTP/1.1─────> onAlone for the first, onNoRoom for the rest
     *
     * Waiters are served from here in turns of their own or from the events of an opening, never from within the end of another
     * exchange.
     */

    /** An exchange that waits for a connection. Each call but the last one ends its waiting. */
    public interface Waiter {
        /** {@code connection} takes it now. */
        void onRoom(SharedUpstream connection);

        /** The endpoint does not share connections, and this one is the waiter's. Ownership: the socket, which is not read yet. */
        void onAlone(Endpoint endpoint, TcpSocket socket);

        /** There is nothing to wait for at {@code endpoint} any more. */
        void onNoRoom(Endpoint endpoint);

        void onConnectFailed(Endpoint endpoint, ConnectFailure failure);

        /** The connections that are there do not suffice, and there may be more: opens one. The waiting goes on. */
        void openOneMore(Endpoint endpoint);
    }

    /** A connection on its way. */
    public interface Opening {
        /** Nobody wants it any more; no outcome follows. */
        void cancel();
    }

    /**
     * How long an endpoint is spoken to in HTTP/1.1 after it has required that, 1 min: what asking anew costs, one refused stream and one
     * connection, is nothing over a minute, and an endpoint that has been mended is not kept from HTTP/2 for long.
     */
    static final long HTTP1_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Connections to an endpoint that allows no streams on any of them: further ones would only add to its load. */
    private static final int MAX_BARRED_CONNECTIONS = 4;

    private final Worker worker;
    private final Endpoint endpoint;
    private final boolean oneByOne;
    private final List<SharedUpstream> connections = new ArrayList<>(1);
    private final Set<Waiter> waiting = new LinkedHashSet<>(4);
    private final List<Opening> openings = new ArrayList<>(1);
    private int mostConnections;
    private boolean alone;

    /** Until when HTTP/1.1 is required; without meaning while {@link #http1Required} is not set. */
    private long http1UntilNanos;

    private boolean http1Required;
    private boolean handOutScheduled;

    /** @param oneByOne whether each connection carries one exchange at a time, whatever the pool says */
    SharedUpstreams(Worker worker, Endpoint endpoint, boolean oneByOne) {
        this.worker = worker;
        this.endpoint = endpoint;
        this.oneByOne = oneByOne;
    }

    /** How many exchanges one connection carries at the same time where the pool allows {@code configured}. */
    public int exchangesOfEach(int configured) {
        return oneByOne ? 1 : configured;
    }

    /** A connection that takes one more exchange now; null when there is none. */
    public SharedUpstream roomyOrNull() {
        for (int i = 0; i < connections.size(); i++) {
            if (connections.get(i).roomy()) {
                return connections.get(i);
            }
        }
        return null;
    }

    /** Whether the endpoint, left to choose, wanted connections for one exchange at a time when it was asked last. */
    public boolean alone() {
        return alone;
    }

    /** The endpoint, left to choose, wanted a connection to share. */
    public void sharesAgain() {
        alone = false;
    }

    /** The endpoint, left to choose, wanted HTTP/2 and then HTTP/1.1 for one of its requests: that is remembered for a while. */
    public void requireHttp1(long nowNanos) {
        http1Required = true;
        http1UntilNanos = nowNanos + HTTP1_NANOS;
    }

    /** Whether it wanted HTTP/1.1 a short while ago. */
    public boolean http1Required(long nowNanos) {
        if (http1Required && nowNanos - http1UntilNanos >= 0) {
            http1Required = false;
        }
        return http1Required;
    }

    /** How many there are, without those that are spared. */
    public int connections() {
        int count = 0;
        for (int i = 0; i < connections.size(); i++) {
            if (!connections.get(i).spared()) {
                count++;
            }
        }
        return count;
    }

    /** Whether there are connections, and the endpoint lets none of them have an exchange for now. Those that are spared do not count. */
    public boolean barred() {
        boolean any = false;
        for (int i = 0; i < connections.size(); i++) {
            SharedUpstream connection = connections.get(i);
            if (!connection.spared()) {
                if (!connection.barred()) {
                    return false;
                }
                any = true;
            }
        }
        return any;
    }

    public int waiting() {
        return waiting.size();
    }

    // ---- waiting

    /** Lets {@code waiter} wait, unless {@code most} do already. */
    public boolean tryAwait(Waiter waiter, int most) {
        if (waiting.size() >= most || !waiting.add(waiter)) {
            return false;
        }
        endpoint.sharedCounters().waiting().increment();
        return true;
    }

    public void stopWaiting(Waiter waiter) {
        if (waiting.remove(waiter)) {
            endpoint.sharedCounters().waiting().decrement();
        }
    }

    /** Whether one more connection is worth opening: more exchanges wait than those being opened will carry, and there may be more. */
    public boolean lacks(int most, int exchangesOfEach) {
        mostConnections = barred() ? Math.min(most, MAX_BARRED_CONNECTIONS) : most;
        return connections() + openings.size() < mostConnections && waiting.size() > openings.size() * exchangesOfEach;
    }

    /** Serves those who wait, where there is room, in a turn of its own. */
    public void handOutLater() {
        if (!waiting.isEmpty() && !handOutScheduled) {
            handOutScheduled = true;
            worker.execute(this::handOut);
        }
    }

    private void handOut() {
        handOutScheduled = false;
        SharedUpstream roomy = roomyOrNull();
        while (roomy != null && !waiting.isEmpty()) {
            pollFirst().onRoom(roomy);
            roomy = roomyOrNull();
        }
        int present = connections();
        if (present == 0 && openings.isEmpty()) {
            sendAway();
        } else if (!waiting.isEmpty() && openings.isEmpty() && present < mostConnections) {
            waiting.iterator().next().openOneMore(endpoint);
        }
    }

    private Waiter pollFirst() {
        Iterator<Waiter> first = waiting.iterator();
        Waiter waiter = first.next();
        first.remove();
        endpoint.sharedCounters().waiting().decrement();
        return waiter;
    }

    /* A copy, since those sent away may come back at once. */
    private List<Waiter> takeAll() {
        List<Waiter> all = List.copyOf(waiting);
        waiting.clear();
        endpoint.sharedCounters().waiting().add(-all.size());
        return all;
    }

    private void sendAway() {
        takeAll().forEach(waiter -> waiter.onNoRoom(endpoint));
    }

    /** In a turn of its own. Who comes back has nowhere else to go, and waits. */
    void sendAwayIfBarred() {
        worker.execute(() -> {
            if (barred()) {
                sendAway();
            }
        });
    }

    // ---- opening

    /** A connection is being opened; one of the three outcomes follows. */
    public void openingBegun(Opening opening) {
        openings.add(opening);
    }

    public void opened(Opening opening, SharedUpstream connection) {
        openings.remove(opening);
        alone = false;
        connection.among = this;
        connections.add(connection);
        if (barred()) {
            sendAway();
        } else {
            int waitingBefore = waiting.size();
            handOut();
            openForRemainingWaiters(waitingBefore - waiting.size());
        }
    }

    /** An endpoint may allow far fewer streams than the pool does; opening the missing connections in turn would take too long. */
    private void openForRemainingWaiters(int streamsOfEach) {
        int missing = streamsOfEach > 0 ? waiting.size() / streamsOfEach : 0;
        for (int i = 0; i < missing && lacks(mostConnections, streamsOfEach); i++) {
            waiting.iterator().next().openOneMore(endpoint);
        }
    }

    /** The endpoint wants connections for one exchange at a time. Ownership: takes the socket. */
    public void openedAlone(Opening opening, TcpSocket socket) {
        openings.remove(opening);
        alone = true;
        if (waiting.isEmpty()) {
            socket.close();
        } else {
            pollFirst().onAlone(endpoint, socket);
        }
        sendAway();
    }

    /** As long as other connections are there, or being opened, those who wait go on waiting for them; none is opened for them. */
    public void openingFailed(Opening opening, ConnectFailure failure) {
        openings.remove(opening);
        mostConnections = connections();
        if (mostConnections == 0 && openings.isEmpty()) {
            takeAll().forEach(waiter -> waiter.onConnectFailed(endpoint, failure));
        }
    }

    // ---- ends

    void remove(SharedUpstream connection) {
        connections.remove(connection);
        connection.among = null;
        handOutLater();
    }

    private List<SharedUpstream> removeAll() {
        List<SharedUpstream> all = List.copyOf(connections);
        connections.clear();
        all.forEach(connection -> connection.among = null);
        return all;
    }

    /** Nothing new is sent over the connections that are there. */
    void retire() {
        removeAll().forEach(SharedUpstream::onRetired);
        if (waiting.isEmpty()) {
            openings.forEach(Opening::cancel);
            openings.clear();
        }
        handOutLater();
    }

    /** Those who wait go first: who loses its stream now may come back to wait here. */
    void onEndpointDown() {
        List<SharedUpstream> lost = removeAll();
        sendAway();
        lost.forEach(SharedUpstream::onEndpointDown);
    }
}
