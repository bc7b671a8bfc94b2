package io.millrace.proxy.cli.warmup;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.Transport;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeStartException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * Loads the data path before the listeners open, by sending plain requests through a sample node, one at a time.
 *
 * @param transport that of the node that will serve
 * @param checks whether the sample node also runs failing health checks
 * @param limitNanos for the requests; the start and the stop of the sample node come on top
 */
@NullMarked
public record FirstRequests(Transport transport, boolean checks, int maxRequests, long limitNanos) {

    private static final int REQUESTS_PER_CONNECTION = 16;

    private static final String CONFIGURATION = """
            node: { name: sample, workers: 1, transport: %s, state-dir: off }
            listeners:
              - { name: http, bind: "127.0.0.1:0", protocol: http, pool: here, http2: { enabled: %s } }
              - { name: tcp, bind: "127.0.0.1:0", protocol: tcp, pool: here }
            pools:
              - name: here
                zones:
                  - { name: here, role: primary, endpoints: [ "127.0.0.1:%d" ] }
            """;

    private static final String CHECKED_POOL = """
              - name: nowhere
                health-check: { type: http, path: /healthz, interval: 100ms, timeout: 50ms }
                zones:
                  - { name: zone-a, role: primary, endpoints: [ "127.0.0.1:%d" ] }
                  - { name: zone-b, role: backup, endpoints: [ "127.0.0.2:%1$d" ] }
            """;

    /**
     * Sends the requests, and a quarter as many through a TCP listener. Returns how many got a response.
     *
     * @param http2Requests sent first; they do not count towards the limits
     */
    public int run(int http2Requests) throws IOException {
        // On a busy machine, one response may take most of a long limit.
        int timeoutMillis = Math.clamp(limitNanos / 1_000_000, Client.TIMEOUT_MILLIS, Integer.MAX_VALUE);
        try (Backends backends = new Backends(4000);
                Connections connections = new Connections(null, timeoutMillis)) {
            backends.start();
            List<Request> requests = Request.samples(List.of("Bearer sample"), 32);
            Shape.Listener plain = Shape.Listener.PLAIN;
            Client.Factory http1 = Http1Client.factory(connections, plain, requests);
            Node node = Node.start(config(backends, http2Requests > 0));
            try {
                InetSocketAddress http = node.addresses("http").getFirst();
                int done = http2Requests == 0
                        ? 0
                        : send(Http2Client.factory(connections, plain, requests), http, http2Requests, Long.MAX_VALUE);
                long beganNanos = NanoClock.now();
                done += send(http1, http, maxRequests, limitNanos);
                long leftNanos = limitNanos - (NanoClock.now() - beganNanos);
                return done + send(http1, node.addresses("tcp").getFirst(), maxRequests / 4, leftNanos);
            } finally {
                node.stop(Duration.ZERO);
            }
        } catch (NodeStartException refused) {
            throw new IOException(refused.getMessage(), refused);
        }
    }

    /** Errors: only if a new connection gets no response, because some sample requests end their connection. */
    private static int send(Client.Factory clients, InetSocketAddress address, int count, long withinNanos)
            throws IOException {
        long beganNanos = NanoClock.now();
        int done = 0;
        while (done < count && NanoClock.now() - beganNanos < withinNanos) {
            int before = done;
            try (Client client = clients.connect(address)) {
                while (done < Math.min(count, before + REQUESTS_PER_CONNECTION)) {
                    client.send();
                    client.receive();
                    done++;
                }
            } catch (IOException ended) {
                if (done == before) {
                    throw ended;
                }
            }
        }
        return done;
    }

    private Config config(Backends backends, boolean http2) {
        String text = CONFIGURATION.formatted(
                        transport.name().toLowerCase(Locale.ROOT), http2 ? "on" : "off", backends.backupPort())
                + (checks ? CHECKED_POOL.formatted(backends.refusingPort()) : "");
        return ((ConfigReader.Valid) ConfigReader.read("sample", text)).config();
    }
}
