package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Paced POST requests, which the proxy does not retry once sent, to the ready pods of the chart: over HTTP and HTTPS, on
 * new and on reused connections.
 */
final class Load {
    private static final int MAX_CONNECTIONS = 10_000;
    private static final int REQUESTS_PER_CONNECTION = 10;

    private final AtomicInteger connections = new AtomicInteger();
    private volatile boolean stopped;

    private Load() {}

    /** Checks that the app serves every request for the host, from before a change until after it. */
    static void during(Kubelet kubelet, String host, String app, Eventually.Check change) throws Exception {
        Load load = new Load();
        try (Background background = new Background()) {
            Future<Integer> client = background.start(() -> load.send(kubelet, host, app));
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
        Poll.until(() -> "requests to each port of each pod", () -> client.isDone() || connections.get() > before + 4);
    }

    private int send(Kubelet kubelet, String host, String app) throws IOException {
        String request =
                Client.Request.parse("POST " + host + "/ content-length:2").head() + "{}";
        for (int n = 0; n < MAX_CONNECTIONS && !stopped; n = connections.incrementAndGet()) {
            List<ChartPod> ready = kubelet.proxies();
            ChartPod pod = ready.get(n / 2 % ready.size());
            try (RawClient connection = (n % 2 == 0 ? pod.http() : pod.https()).connect(host)) {
                for (int i = 0; i < REQUESTS_PER_CONNECTION; i++) {
                    WireResponse response = connection.exchange(request);
                    assertThat(Client.outcome(response))
                            .as(() -> response + "\n" + pod.log())
                            .isEqualTo(app);
                    if (response.closes()) {
                        break;
                    }
                    Pace.pause(Duration.ofMillis(10));
                }
            }
        }
        return connections.get();
    }
}
