package io.millrace.proxy.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.channels.SocketChannel;
import java.time.Duration;

/** A TCP port that can lose connects: its accept queue is then full half of the time, so that the kernel drops SYNs. */
public final class LossyPort implements AutoCloseable {
    private static final int PHASE_MILLIS = 100;

    private final ServerSocket server;
    private volatile boolean lossy;

    public LossyPort(InetAddress address, int port) throws IOException {
        server = new ServerSocket(port, 1, address);
        server.setSoTimeout(10);
        Thread.ofPlatform().daemon().name("lossy-port").start(this::run);
    }

    public int port() {
        return server.getLocalPort();
    }

    public void lossy(boolean wanted) {
        lossy = wanted;
    }

    private void run() {
        try {
            while (true) {
                for (int i = 0; i < PHASE_MILLIS / server.getSoTimeout(); i++) {
                    accept();
                }
                if (lossy) {
                    fillQueue();
                }
            }
        } catch (IOException closed) {
            // The test is over.
        }
    }

    private void accept() throws IOException {
        try {
            server.accept().close();
        } catch (SocketTimeoutException idle) {
            // Nobody has connected.
        }
    }

    /** A backlog of one holds two connections. */
    private void fillQueue() throws IOException {
        for (int i = 0; i < 2; i++) {
            try (SocketChannel filler = SocketChannel.open()) {
                filler.configureBlocking(false);
                filler.connect(server.getLocalSocketAddress());
            }
        }
        Pace.pause(Duration.ofMillis(PHASE_MILLIS));
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
