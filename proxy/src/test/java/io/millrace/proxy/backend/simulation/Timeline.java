package io.millrace.proxy.backend.simulation;

import java.util.PriorityQueue;

/** A moved clock with its future events. Times are in seconds unless their name says otherwise. */
final class Timeline {
    private record Event(long atNanos, long order, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return atNanos != other.atNanos ? Long.compare(atNanos, other.atNanos) : Long.compare(order, other.order);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private long nowNanos;
    private long scheduled;

    long nanos() {
        return nowNanos;
    }

    double now() {
        return nowNanos / 1e9;
    }

    void after(double seconds, Runnable action) {
        events.add(new Event(nowNanos + (long) (seconds * 1e9), scheduled++, action));
    }

    void every(double seconds, Runnable action) {
        after(seconds, () -> {
            action.run();
            every(seconds, action);
        });
    }

    void run(double seconds) {
        long endNanos = nowNanos + (long) (seconds * 1e9);
        while (!events.isEmpty() && events.peek().atNanos <= endNanos) {
            Event next = events.poll();
            nowNanos = next.atNanos;
            next.action.run();
        }
        nowNanos = endNanos;
    }
}
