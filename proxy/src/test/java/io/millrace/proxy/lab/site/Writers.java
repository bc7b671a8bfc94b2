package io.millrace.proxy.lab.site;

import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Clients that write to each pool at each node, and never retry. They do not wait for each other, so a silent server
 * stops no traffic. Each write has its own connection, because an open TCP connection may stay on a held primary.
 */
@NullMarked
record Writers(List<? extends NodeProcess> nodes, History history, Writes writes) {
    private static final Duration INTERVAL = Duration.ofMillis(100);

    /** Returns once the last write has ended. */
    void run(BooleanSupplier writing) {
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            long count = 0;
            while (writing.getAsBoolean()) {
                for (NodeProcess node : nodes) {
                    for (String pool : StandbySite.POOLS) {
                        long id = ++count;
                        clients.execute(() -> write(id, node, pool));
                    }
                }
                Pace.pause(INTERVAL);
            }
        }
    }

    private void write(long id, NodeProcess node, String pool) {
        long startMillis = history.nowMillis();
        String body = id + " " + node.name;
        String result;
        try (RawClient client = RawClient.connect(new InetSocketAddress(node.address, StandbySite.port(pool)))) {
            WireResponse response = client.exchange(
                    "POST /write HTTP/1.1\r\nHost: db\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
            result = response.status() == 200 ? response.text() : "status " + response.status();
        } catch (IOException | AssertionError e) {
            result = e.toString();
        }
        writes.sent.add(new Writes.Sent(id, node.name, pool, startMillis, history.nowMillis(), result));
    }
}
