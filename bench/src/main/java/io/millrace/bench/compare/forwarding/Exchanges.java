package io.millrace.bench.compare.forwarding;

import io.millrace.bench.compare.host.CannotCompare;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Both ends of a workload's connections over one route. Any error ends the study. */
@NullMarked
final class Exchanges {
    private static final int REQUEST_BYTES = 64;

    private final ByteBuffer buffer = ByteBuffer.allocateDirect(256 * 1024);
    private final Backends backends;
    private final Workload workload;
    private final InetSocketAddress target;
    private final InetAddress source;
    private final List<End> idle = new ArrayList<>();
    private int accepted;
    private int pending;
    private long completed;
    private long endNanos;

    /** {@code source} is the address that the backend must see. */
    Exchanges(Backends backends, Workload workload, InetSocketAddress target, String source) {
        this.backends = backends;
        this.workload = workload;
        this.target = target;
        this.source = new InetSocketAddress(source, 0).getAddress();
    }

    /** Sends requests for this time, waits for all responses, and returns their number. */
    long run(long millis) throws IOException {
        endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        completed = 0;
        while (pending < workload.connections) {
            request();
        }
        while (pending > 0 || accepted > idle.size()) {
            poll();
        }
        return completed;
    }

    /** Closes the connections, and waits until the backend has seen that. */
    void disconnect() throws IOException {
        for (End end : idle) {
            end.channel.close();
        }
        idle.clear();
        while (accepted > 0) {
            poll();
        }
    }

    private void request() throws IOException {
        pending++;
        End end = idle.isEmpty()
                ? new End(SocketChannel.open(StandardProtocolFamily.INET), true)
                : idle.remove(idle.size() - 1);
        end.unsent = REQUEST_BYTES;
        if (end.channel.isConnected() || end.channel.connect(target) || end.channel.finishConnect()) {
            end.write();
        } else {
            end.key.interestOps(SelectionKey.OP_CONNECT);
        }
    }

    private void poll() throws IOException {
        for (SelectionKey key : backends.select()) {
            if (key.attachment() instanceof End end) {
                end.onReady();
            } else {
                accept((ServerSocketChannel) key.channel());
            }
        }
    }

    private void accept(ServerSocketChannel listener) throws IOException {
        for (SocketChannel channel = listener.accept(); channel != null; channel = listener.accept()) {
            accepted++;
            End end = new End(channel, false);
            InetAddress seen = ((InetSocketAddress) end.channel.getRemoteAddress()).getAddress();
            if (!seen.equals(source)) {
                throw new CannotCompare("traffic for " + target + " came from " + seen + " (expected: " + source + ")");
            }
        }
    }

    private final class End {
        final SocketChannel channel;
        final SelectionKey key;
        final boolean client;
        int unsent;
        int received;

        End(SocketChannel channel, boolean client) throws IOException {
            this.channel = channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            this.client = client;
            key = channel.configureBlocking(false).register(backends.selector, SelectionKey.OP_READ, this);
        }

        void onReady() throws IOException {
            if (key.isReadable()) {
                read();
            } else if (channel.finishConnect()) {
                write();
            }
        }

        void write() throws IOException {
            unsent -= channel.write(buffer.clear().limit(Math.min(unsent, buffer.capacity())));
            key.interestOps(unsent > 0 ? SelectionKey.OP_WRITE : SelectionKey.OP_READ);
        }

        void read() throws IOException {
            int bytes = channel.read(buffer.clear());
            if (bytes < 0) {
                if (client) {
                    throw new CannotCompare(target + " closed a connection");
                }
                accepted--;
                channel.close();
                return;
            }
            received += bytes;
            if (client && received == workload.responseBytes) {
                received = 0;
                onResponse();
            } else if (!client && received == REQUEST_BYTES) {
                received = 0;
                unsent = workload.responseBytes;
                write();
            }
        }

        void onResponse() throws IOException {
            completed++;
            pending--;
            if (workload == Workload.CONNECTIONS) {
                channel.close();
            } else {
                idle.add(this);
            }
            if (System.nanoTime() - endNanos < 0) {
                request();
            }
        }
    }
}
