package io.millrace.proxy.net.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The downstream connections of one worker. Threading: that worker. Limits: bounded by the connection limits of the listeners. */
public final class ConnectionList {

    private DownstreamConnection head;
    private DownstreamConnection tail;
    private int size;
    private boolean orderedByAge = true;
    private final List<Walk> walks = new ArrayList<>(1);

    public int size() {
        return size;
    }

    public void add(DownstreamConnection connection) {
        assert connection.previous == null && connection.next == null && head != connection;
        connection.next = head;
        if (head != null) {
            head.previous = connection;
        } else {
            tail = connection;
        }
        head = connection;
        size++;
    }

    /** Adds a connection from another process, which may be older than the others. */
    public void addMoved(DownstreamConnection connection) {
        orderedByAge = false;
        add(connection);
    }

    boolean orderedByAge() {
        return orderedByAge;
    }

    public void remove(DownstreamConnection connection) {
        if (!walks.isEmpty()) {
            walks.forEach(walk -> walk.onRemoved(connection));
        }
        if (connection.previous != null) {
            connection.previous.next = connection.next;
        } else {
            assert head == connection;
            head = connection.next;
        }
        if (connection.next != null) {
            connection.next.previous = connection.previous;
        } else {
            assert tail == connection;
            tail = connection.previous;
        }
        connection.previous = null;
        connection.next = null;
        size--;
    }

    /** Calls {@code action} for every connection; the action may close the connection it is given. */
    public void forEach(Consumer<DownstreamConnection> action) {
        DownstreamConnection each = head;
        while (each != null) {
            DownstreamConnection following = each.next;
            action.accept(each);
            each = following;
        }
    }

    /** Whether a connection that began before {@code nanos} is still open. */
    boolean hasOlderThan(long nanos) {
        return tail != null && tail.begunNanos() - nanos < 0;
    }

    /** Begins a walk, which has to be ended. */
    Walk walk() {
        Walk begun = new Walk();
        walks.add(begun);
        return begun;
    }

    /** A way from the oldest connection to the newest. Between two of its steps connections may come and go. */
    final class Walk {

        private DownstreamConnection next = tail;

        /** The next ones, at most {@code most}; none behind the newest. */
        List<DownstreamConnection> next(int most) {
            List<DownstreamConnection> reached = new ArrayList<>(most);
            for (; next != null && reached.size() < most; next = next.previous) {
                reached.add(next);
            }
            return reached;
        }

        /** The next one; null behind the newest. */
        DownstreamConnection nextOrNull() {
            DownstreamConnection reached = next;
            if (reached != null) {
                next = reached.previous;
            }
            return reached;
        }

        private void onRemoved(DownstreamConnection connection) {
            if (next == connection) {
                next = connection.previous;
            }
        }

        void end() {
            walks.remove(this);
        }
    }
}
