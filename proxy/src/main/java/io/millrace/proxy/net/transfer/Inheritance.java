package io.millrace.proxy.net.transfer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a starting node has received from its predecessor. It is empty after an ordinary start, and once the node serves.
 *
 * <p>Threading: any thread but a worker.
 */
@NullMarked
public final class Inheritance {

    private final Map<TransferMessage.Kind, List<TransferMessage>> byKind = new HashMap<>();
    private final List<Runnable> starts = new ArrayList<>();
    private final List<Runnable> afterRelease = new ArrayList<>();
    private InheritedSockets sockets = new InheritedSockets(List.of());
    private boolean waiting;
    private boolean shared;
    private volatile @Nullable OldProcess oldProcess;

    /** For a start without a predecessor. */
    public static Inheritance none() {
        return new Inheritance();
    }

    /** For a successor, with the messages of {@link UpgradePart#offer}. */
    public static Inheritance of(List<TransferMessage> offered) {
        Inheritance inheritance = new Inheritance();
        inheritance.waiting = true;
        inheritance.shared = true;
        inheritance.oldProcess = new OldProcess();
        offered.forEach(message -> inheritance
                .byKind
                .computeIfAbsent(message.kind(), kind -> new ArrayList<>())
                .add(message));
        inheritance.sockets = new InheritedSockets(inheritance.take(InheritedSockets.KIND));
        return inheritance;
    }

    public InheritedSockets sockets() {
        return sockets;
    }

    /** Whether the predecessor still serves, so that this node must not take clients or change anything outside itself. */
    public synchronized boolean waiting() {
        return waiting;
    }

    /** Removes and returns the messages of a kind, in the order in which they were sent. The caller takes their descriptors. */
    public synchronized List<TransferMessage> take(TransferMessage.Kind kind) {
        List<TransferMessage> taken = byKind.remove(kind);
        return taken == null ? List.of() : taken;
    }

    /** Like {@link #take}, but leaves the messages. */
    public synchronized List<TransferMessage> peek(TransferMessage.Kind kind) {
        return List.copyOf(byKind.getOrDefault(kind, List.of()));
    }

    /** Runs {@code start} now, or in a successor when it takes over. It must be quick, and must not fail. */
    public void onceServing(Runnable start) {
        synchronized (this) {
            if (waiting) {
                starts.add(start);
                return;
            }
        }
        start.run();
    }

    /** Runs {@code task} now, or in a successor when the predecessor has left the cluster and the state directory. */
    public void onceReleased(Runnable task) {
        synchronized (this) {
            if (shared) {
                afterRelease.add(task);
                return;
            }
        }
        task.run();
    }

    /** The predecessor, until it has ended. */
    public Optional<OldProcess> oldProcess() {
        return Optional.ofNullable(oldProcess);
    }

    /** The predecessor has finished its release, or is gone. */
    public void release() {
        List<Runnable> due;
        synchronized (this) {
            shared = false;
            due = List.copyOf(afterRelease);
            afterRelease.clear();
        }
        due.forEach(Runnable::run);
    }

    /** Whether the predecessor may still send requests to endpoints. Overrides do not reach it. */
    public boolean predecessorDrains() {
        return oldProcess != null;
    }

    public void onPredecessorEnded() {
        oldProcess().ifPresent(OldProcess::onEnded);
        oldProcess = null;
    }

    /** Starts what has waited, and closes the sockets that no part has taken. */
    public void serve() {
        List<Runnable> due;
        synchronized (this) {
            waiting = false;
            due = List.copyOf(starts);
            starts.clear();
        }
        due.forEach(Runnable::run);
        discard();
    }

    /** Closes the sockets that no part has taken. */
    public synchronized void discard() {
        byKind.values().forEach(messages -> messages.forEach(TransferMessage::discard));
        byKind.clear();
        sockets.discard();
    }
}
