package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.replicate.Replica;
import java.util.concurrent.ArrayBlockingQueue;

/**
 * What other threads ask of a replica, on its way to the thread that may do it.
 *
 * <p>Threading: any thread adds, the thread of the replica drains. Limits: {@link #MOST}; more is refused.
 */
final class Orders {

    static final int MOST = 1 << 12;

    /** One thing to do. */
    interface Order {
        void on(Replica replica, long nowNanos, long wallMillis);
    }

    private final ArrayBlockingQueue<Order> orders = new ArrayBlockingQueue<>(MOST);

    private final Runnable onAdded;

    Orders(Runnable onAdded) {
        this.onAdded = onAdded;
    }

    boolean add(Order order) {
        boolean added = orders.offer(order);
        onAdded.run();
        return added;
    }

    void drain(Replica replica, long nowNanos, long wallMillis) {
        for (Order order = orders.poll(); order != null; order = orders.poll()) {
            order.on(replica, nowNanos, wallMillis);
        }
    }
}
