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

    /** What a pull may take at least. Each costs two system calls, a window update and a turn. */
    static final int LARGE_BYTES = 256 * 1024;
    /** The default of fs.pipe-max-size. A pull of this size holds up the other connections for about 200 us. */
    static final int LARGEST_BYTES = 1024 * 1024;
    /** The room of a worker's enlarged pipes together. By default, the kernel allows 64 MiB for all pipes of a user. */
    static final int MOST_GROWN_BYTES =
            LARGEST_BYTES * Math.max(1, Math.min(16, 32 / Runtime.getRuntime().availableProcessors()));

    /** Long enough for the next answer of a busy connection, short enough that a worker at rest holds none. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Worker worker;
    private final ArrayDeque<Pipe> idle = new ArrayDeque<>(IDLE);
    private int open;
    private int grownBytes;

    Pipes(Worker worker) {
        this.worker = worker;
    }

    /** An empty pipe, if possible with room for {@code bytes}, a power of two. Null when there are too many, or no descriptor is left. */
    Pipe takeOrNull(int bytes) {
        Pipe pipe = idle.isEmpty() ? openOrNull() : idle.removeLast();
        int growth = pipe == null ? 0 : bytes - pipe.grownBytes();
        if (growth > 0 && grownBytes + growth <= MOST_GROWN_BYTES && pipe.tryGrow(bytes)) {
            grownBytes += growth;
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
        grownBytes -= pipe.grownBytes();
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
