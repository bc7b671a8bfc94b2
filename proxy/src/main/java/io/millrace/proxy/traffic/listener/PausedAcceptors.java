package io.millrace.proxy.traffic.listener;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The acceptors of a node that hold a client and wait for a free connection slot, first in, first out.
 *
 * <p>Why a slot is taken for the acceptor before it is woken: in a race for the slot, the worker that freed it would
 * always win, and the clients in the other workers' backlogs would starve.
 *
 * <p>Threading: any thread. No wake-up is lost, because {@link #add} sets {@code any} before it looks for a slot, and
 * an ending connection frees its slot before it reads {@code any}. Limits: one entry for each listening socket.
 */
@NullMarked
final class PausedAcceptors {

    private final Set<Acceptor> queue = new LinkedHashSet<>();
    private volatile boolean any;

    synchronized void add(Acceptor acceptor) {
        queue.add(acceptor);
        any = true;
        giveTurns();
    }

    synchronized void remove(Acceptor acceptor) {
        queue.remove(acceptor);
        any = !queue.isEmpty();
    }

    synchronized boolean includes(Listener listener) {
        return queue.stream().anyMatch(acceptor -> acceptor.awaited() == listener);
    }

    boolean any() {
        return any;
    }

    /** To be called after a slot was freed or a limit changed. Takes no lock if nobody waits. */
    void wake() {
        if (any) {
            giveTurns();
        }
    }

    private synchronized void giveTurns() {
        for (Iterator<Acceptor> each = queue.iterator(); each.hasNext(); ) {
            if (each.next().tryGiveTurn()) {
                each.remove();
            }
        }
        any = !queue.isEmpty();
    }
}
