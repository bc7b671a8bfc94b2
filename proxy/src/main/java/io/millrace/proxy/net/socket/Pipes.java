package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * The pipes of one worker. A splice holds one only while bytes are inside, so that few serve many connections.
 *
 * <p>Threading: that worker. Limits: {@value #MOST} at once, two descriptors each; who gets none copies through memory.
 */
final class Pipes extends Deadline {

    /**
     * Why not more: each that a slow reader keeps full holds kernel memory, and beyond 1024 pipes of one user the kernel
     * makes them too small to be of use.
     */
    private static final int MOST = 128;

    private static final int IDLE = 8;

    /**
     * The room of a large pipe; one is made with 64 KiB. Why: each pull costs two system calls, word to the sender that there is room again, and
     * a turn. Why not more: a pull holds up all other connections, by some 20 us for each 64 KiB.
     */
    private static final int LARGE_BYTES = 256 * 1024;

    /**
     * Large pipes at once. Each blocked reader holds one, which leaves small ones to the fast readers. With many processors
     * a worker gets fewer, because the kernel limits the size of all pipes of a user.
     */
    static final int MOST_LARGE =
            Math.max(4, Math.min(32, 64 / Runtime.getRuntime().availableProcessors()));

    /** Long enough for the next answer of a busy connection, short enough that a worker at rest holds none. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Worker worker;
    private final ArrayDeque<Pipe> idle = new ArrayDeque<>(IDLE);
    private int open;
    private int large;

    Pipes(Worker worker) {
        this.worker = worker;
    }

    /** An empty pipe, or null when there are too many, or no descriptor is left. */
    Pipe takeOrNull() {
        Pipe pipe = idle.isEmpty() ? openOrNull() : idle.removeLast();
        if (pipe != null && !pipe.large() && large < MOST_LARGE && pipe.tryGrow(LARGE_BYTES)) {
            large++;
        }
        return pipe;
    }

    private Pipe openOrNull() {
        if (open == MOST) {
            return null;
        }
        try {
            Pipe pipe = Pipe.open();
            open++;
            return pipe;
        } catch (IOException noDescriptorLeft) {
            return null;
        }
    }

    boolean available() {
        return !idle.isEmpty() || open < MOST;
    }

    /** Takes back a pipe; one that is not empty is closed, so that nobody gets another's bytes. Large ones are the first to be taken again. */
    void giveBack(Pipe pipe) {
        if (pipe.bytes() > 0 || idle.size() == IDLE) {
            close(pipe);
            return;
        }
        if (pipe.large()) {
            idle.addLast(pipe);
        } else {
            idle.addFirst(pipe);
        }
        worker.setDeadline(this, IDLE_NANOS);
    }

    private void close(Pipe pipe) {
        open--;
        large -= pipe.large() ? 1 : 0;
        pipe.close();
    }

    /** No pipe was given back for a while. */
    @Override
    protected void onDeadline() {
        close();
    }

    void close() {
        idle.forEach(this::close);
        idle.clear();
    }
}
