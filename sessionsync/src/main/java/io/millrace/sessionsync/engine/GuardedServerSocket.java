package io.millrace.sessionsync.engine;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * A listening socket that hands out connections only after their other end has shown a certificate that is believed.
 *
 * <p>Threading: as any {@link ServerSocket}; handshakes have threads of their own.
 * <br>Limits: {@value #HANDSHAKES} handshakes at once, of {@value #HANDSHAKE_MILLIS} ms each in all, however many
 * bytes come meanwhile; what comes beyond is closed and counted.
 * <br>Why: the library accepts, shakes hands and reads the first bytes in one thread, so that one stranger who says nothing would keep
 * all others out.
 */
final class GuardedServerSocket extends PausingServerSocket {

    static final int HANDSHAKES = 16;
    static final int HANDSHAKE_MILLIS = 2_000;

    private static final int MOST_READY = 64;

    private final Supplier<SSLContext> tls;
    private final int silenceMillis;
    private final Consumer<Socket> tuning;
    private final EngineCounters counters;
    private final BlockingQueue<Socket> ready = new ArrayBlockingQueue<>(MOST_READY);
    private final ThreadPoolExecutor handshakes = new ThreadPoolExecutor(
            0, HANDSHAKES, 10, TimeUnit.SECONDS, new SynchronousQueue<>(), GuardedServerSocket::named);
    private final ScheduledThreadPoolExecutor deadlines =
            new ScheduledThreadPoolExecutor(1, GuardedServerSocket::named);
    private final Thread door = named(this::welcome);
    private boolean opened;

    GuardedServerSocket(Supplier<SSLContext> tls, int silenceMillis, Consumer<Socket> tuning, EngineCounters counters)
            throws IOException {
        this.tls = tls;
        this.silenceMillis = silenceMillis;
        this.tuning = tuning;
        this.counters = counters;
        deadlines.setRemoveOnCancelPolicy(true);
    }

    private static Thread named(Runnable work) {
        Thread thread = new Thread(work, "millrace-cluster-door");
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public Socket accept() throws IOException {
        if (!opened) {
            opened = true;
            door.start();
        }
        try {
            if (!isClosed()) {
                Socket next = ready.take();
                if (!isClosed()) {
                    return next;
                }
                close(next);
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
        throw new SocketException("closed");
    }

    private void welcome() {
        while (!isClosed()) {
            Socket plain;
            try {
                plain = super.accept();
            } catch (IOException closed) {
                return;
            }
            try {
                handshakes.execute(() -> shakeHands(plain));
            } catch (RejectedExecutionException full) {
                refuse(plain);
            }
        }
    }

    private void shakeHands(Socket plain) {
        try {
            tuning.accept(plain);
            ScheduledFuture<?> deadline =
                    deadlines.schedule(() -> close(plain), HANDSHAKE_MILLIS, TimeUnit.MILLISECONDS);
            SSLSocket secure;
            boolean inTime;
            try {
                secure = secureOrNull(plain);
            } finally {
                inTime = deadline.cancel(false);
            }
            if (secure == null) {
                close(plain);
            } else if (!inTime || !ready.offer(secure)) {
                refuse(secure);
            }
        } catch (IOException | RuntimeException e) {
            refuse(plain);
        }
    }

    /* Who goes without a word only wanted to know whether this node is there, see Presence. */
    private SSLSocket secureOrNull(Socket plain) throws IOException {
        int first = plain.getInputStream().read();
        if (first < 0) {
            return null;
        }
        InputStream read = new ByteArrayInputStream(new byte[] {(byte) first});
        SSLSocket secure = (SSLSocket) tls.get().getSocketFactory().createSocket(plain, read, true);
        secure.setUseClientMode(false);
        secure.setNeedClientAuth(true);
        secure.setEnabledProtocols(PeerSockets.PROTOCOLS);
        secure.startHandshake();
        secure.setSoTimeout(silenceMillis);
        return secure;
    }

    private void refuse(Socket socket) {
        counters.strangersRefused.increment();
        close(socket);
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException ignored) {
            // It is gone then.
        }
    }

    @Override
    public void close() throws IOException {
        super.close();
        handshakes.shutdownNow();
        deadlines.shutdown();
        for (Socket left = ready.poll(); left != null; left = ready.poll()) {
            left.close();
        }
        // Ends a waiting accept. An unconnected socket has no file descriptor.
        ready.offer(new Socket());
    }
}
