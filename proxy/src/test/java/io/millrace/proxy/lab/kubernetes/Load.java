package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Paced POST requests, which the proxy does not retry once sent, on new and on reused connections.
 */
final class Load {
    private static final int MAX_CONNECTIONS = 10_000;
    private static final int REQUESTS_PER_CONNECTION = 10;

    private final AtomicInteger connections = new AtomicInteger();
    private final Supplier<List<Client>> listeners;
    private volatile boolean stopped;

    private Load(Supplier<List<Client>> listeners) {
        this.listeners = listeners;
    }

    /** Sends to the ready pods of the chart, over HTTP and HTTPS. */
    static void during(Kubelet kubelet, String host, String app, Eventually.Check change) throws Exception {
        try {
            during(
                    () -> kubelet.proxies().stream()
                            .flatMap(pod -> Stream.of(pod.http(), pod.https()))
                            .toList(),
                    host,
                    app,
                    change);
        } finally {
            kubelet.proxies().forEach(pod -> System.out.println(pod.log()));
        }
    }

    /** Checks that the app serves every request for the host, from before a change until after it. */
    static void during(Supplier<List<Client>> listeners, String host, String app, Eventually.Check change)
            throws Exception {
        Load load = new Load(listeners);
        try (Background background = new Background()) {
            Future<Integer> client = background.start(() -> load.send(host, app));
            try {
                load.awaitRound(client);
                change.run();
                load.awaitRound(client);
            } finally {
                load.stopped = true;
            }
            assertThat(Background.result(client)).as("connections").isLessThan(MAX_CONNECTIONS);
        }
    }

    private void awaitRound(Future<Integer> client) {
        int before = connections.get();
        Poll.until(
                () -> "requests to each listener",
                () -> client.isDone()
                        || connections.get()
                                > before + Math.max(4, listeners.get().size()));
    }

    private int send(String host, String app) throws IOException {
        String request =
                Client.Request.parse("POST " + host + "/ content-length:2").head() + "{}";
        for (int n = 0; n < MAX_CONNECTIONS && !stopped; n = connections.incrementAndGet()) {
            List<Client> ready = listeners.get();
            Client listener = ready.get(n % ready.size());
            try (RawClient connection = listener.connect(host)) {
                for (int i = 0; i < REQUESTS_PER_CONNECTION; i++) {
                    WireResponse response = connection.exchange(request);
                    assertThat(Client.outcome(response))
                            .as(() -> listener + ": " + response)
                            .isEqualTo(app);
                    if (response.closes()) {
                        break;
                    }
                    Pace.pause(Duration.ofMillis(10));
                }
            } catch (IOException e) {
                throw new IOException(listener + " failed at " + Instant.now(), e);
            }
        }
        return connections.get();
    }
}
