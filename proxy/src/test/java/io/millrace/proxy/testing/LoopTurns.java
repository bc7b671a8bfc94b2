package io.millrace.proxy.testing;

import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeLoops;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * The turns of all event loops of nodes under test; how a test sees that the first part of its bytes was taken before it
 * sends the second.
 *
 * <p>Limits: what a node does not want to read yet, or needs more than a few turns for, is not waited for.
 *
 * <p>Why: the kernel's table of sockets tells it as well, but one look at it takes a tenth of a second while tens of
 * thousands of connections, of whatever program, are in TIME_WAIT.
 */
public final class LoopTurns {

    /*
     * What was sent on loopback waits in a queue of the processor until the kernel finds the time, which under load is not at
     * once; a byte that was sent behind it and has arrived shows that it has. Only a thread that changes its processor within
     * these microseconds may see the byte first: then two parts are read as one, a weaker test and never a false alarm.
     *
     * A task that is scheduled for now from within the loop runs after the loop has asked the kernel once more and worked off
     * what it was told. Four of them: the turn under way, one to accept or to connect, one to register, one to read.
     */
    private static final int TURNS = 4;

    /** The period of a worker's timer. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final Socket SENDING;
    private static final Socket ARRIVING;

    static {
        try (ServerSocket listening = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            SENDING = new Socket(listening.getInetAddress(), listening.getLocalPort());
            SENDING.setTcpNoDelay(true);
            ARRIVING = listening.accept();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final Set<Node> RUNNING = ConcurrentHashMap.newKeySet();

    private LoopTurns() {}

    static void running(Node node) {
        RUNNING.add(node);
    }

    static void stopped(Node node) {
        RUNNING.remove(node);
    }

    /** Returns when each loop has read what was sent to it before. */
    public static void await() {
        letArrive();
        awaitTurns(TURNS, 0);
    }

    /**
     * Returns when each loop has run for {@code time}, so that any shorter timeout which was running has expired. A sleep
     * cannot show that, because a worker's timers leave out the time in which it was stalled.
     */
    public static void awaitRunning(Duration time) {
        await();
        // One tick for a timeout that began between two, and one for the timer's rounding.
        awaitTurns((int) (time.toNanos() / TICK_NANOS) + 2, TICK_NANOS);
    }

    /**
     * Runs {@code action} while all loops are blocked. A client can thus connect and send before a short timeout begins,
     * however slow the test's thread is. That timeout must exceed 250 ms, the most that a worker counts for the pause.
     */
    public static <T> T whilePaused(Callable<T> action) throws Exception {
        List<EventLoop> loops = loops();
        CountDownLatch paused = new CountDownLatch(loops.size());
        CountDownLatch resume = new CountDownLatch(1);
        try {
            for (EventLoop loop : loops) {
                loop.execute(() -> {
                    paused.countDown();
                    Await.passed(resume);
                });
            }
            Await.passed(paused);
            T result = action.call();
            letArrive();
            return result;
        } finally {
            resume.countDown();
        }
    }

    private static List<EventLoop> loops() {
        return RUNNING.stream().flatMap(node -> NodeLoops.of(node).stream()).toList();
    }

    private static void awaitTurns(int turns, long delayNanos) {
        loops().stream().map(loop -> begin(loop, turns, delayNanos)).toList().forEach(Await::passed);
    }

    /**
     * Returns when what the calling thread has sent on loopback is in the sockets it was sent to. The first call opens what
     * stays open as long as the process.
     */
    public static synchronized void letArrive() {
        try {
            SENDING.getOutputStream().write(1);
            ARRIVING.getInputStream().read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static CountDownLatch begin(EventLoop loop, int turns, long delayNanos) {
        CountDownLatch left = new CountDownLatch(turns);
        next(loop, left, delayNanos);
        return left;
    }

    private static void next(EventLoop loop, CountDownLatch left, long delayNanos) {
        try {
            loop.schedule(
                    () -> {
                        left.countDown();
                        if (left.getCount() > 0) {
                            next(loop, left, delayNanos);
                        }
                    },
                    delayNanos,
                    TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException stopped) {
            while (left.getCount() > 0) {
                left.countDown();
            }
        }
    }
}
