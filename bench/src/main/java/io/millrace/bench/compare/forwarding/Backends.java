package io.millrace.bench.compare.forwarding;

import io.millrace.bench.compare.host.CannotCompare;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The listening sockets of the backends. The clients' thread also plays the backends. */
@NullMarked
final class Backends implements Closeable {
    static final int TIMEOUT_MILLIS = 20_000;

    /** The key of a listener for traffic has its host attached; one for health checks has nothing. */
    final Selector selector = Selector.open();

    private final Testbed bed;
    private final Map<Integer, ServerSocketChannel> healthPorts = new HashMap<>();

    Backends(Testbed bed, List<Integer> hosts) throws Exception {
        this.bed = bed;
        for (int host : hosts) {
            listen(host, Testbed.PORT).keyFor(selector).attach(host);
            passChecks(host);
        }
    }

    void passChecks(int host) throws Exception {
        healthPorts.put(host, listen(host, Testbed.HEALTH_PORT));
    }

    private ServerSocketChannel listen(int host, int port) throws Exception {
        ServerSocketChannel listener = bed.on(host, () -> ServerSocketChannel.open(StandardProtocolFamily.INET));
        listener.bind(new InetSocketAddress(port), 4096)
                .configureBlocking(false)
                .register(selector, SelectionKey.OP_ACCEPT);
        return listener;
    }

    /** Waits for ready keys, and deals with those of health checks itself. */
    List<SelectionKey> select() throws IOException {
        List<SelectionKey> ready = new ArrayList<>();
        long startNanos = System.nanoTime();
        while (ready.isEmpty()) {
            if (System.nanoTime() - startNanos > TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS)) {
                throw new CannotCompare("no traffic arrived for " + TIMEOUT_MILLIS + " ms");
            }
            selector.select(ready::add, TIMEOUT_MILLIS);
            for (SelectionKey key : ready) {
                if (key.attachment() == null) {
                    ((ServerSocketChannel) key.channel()).accept().close();
                }
            }
            ready.removeIf(key -> key.attachment() == null);
        }
        return ready;
    }

    @Override
    public void close() throws IOException {
        for (SelectionKey key : selector.keys()) {
            key.channel().close();
        }
        selector.close();
    }
}
