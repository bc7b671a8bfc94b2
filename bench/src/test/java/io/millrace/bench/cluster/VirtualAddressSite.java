package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** Three nodes that bind one virtual address, and hosts for {@link StickyClients}, a router and backends. */
final class VirtualAddressSite extends LabSite {
    static final List<Integer> NODES = List.of(1, 2, 3);
    static final int CLIENTS = 4;
    static final int ROUTER = 5;

    /** The host of the HTTP and UDP backends, and of the standbys of the {@link DatabasePools}. */
    static final int BACKENDS = 6;

    static final int LEADERS = 7;

    /** The longest silence when a network fails or returns, or a node restarts. It takes under a second when idle. */
    static final Duration SHORT_SILENCE = Duration.ofSeconds(5);

    /** The longest silence when only the readiness check can notice a failure. It takes under 3 s when idle. */
    static final Duration LONG_SILENCE = Duration.ofSeconds(10);

    /* Without idle backend connections, a node that is cut off has connects under way, which then time out. */
    private static final String CONFIG = """
            listeners:
              - { name: web, bind: "%1$s:8080", protocol: http, pool: shop }
              - { name: game, bind: "%1$s:5000", protocol: udp, pool: game }
            %4$s
            pools:
              - name: shop
                balance: round-robin
                affinity: { table: { on: { cookie: session } } }
                idle-connections: { max: 0 }
                endpoints: [ %2$s ]
                %3$s
              - name: game
                balance: round-robin
                endpoints: [ %2$s ]
                %3$s
            %5$s
            ha: %6$s
            """;

    private final DatabasePools databases;
    private final NodeProcess clients;

    /**
     * Writes each node's file with its {@code ha} section. Starts the backends, but no node and no load.
     *
     * @param databaseCount the number of {@link DatabasePools}; with none, no pool has a health check
     */
    VirtualAddressSite(String address, int databaseCount, IntFunction<String> ha) throws IOException {
        this(address, databaseCount, ha, host -> "");
    }

    /** @param listener one more listener for each node, as YAML */
    VirtualAddressSite(String address, int databaseCount, IntFunction<String> ha, IntFunction<String> listener)
            throws IOException {
        super(LEADERS, NODES);
        databases = new DatabasePools(this, databaseCount);
        String backends = NamedBackends.ports().stream()
                .map(port -> address(BACKENDS) + ":" + port)
                .collect(Collectors.joining(", "));
        String check = databaseCount == 0 ? "" : "health-check: { type: tcp }";
        for (int host : NODES) {
            String listeners = databases.listeners(address) + listener.apply(host);
            configure(
                    host,
                    "lan",
                    CONFIG.formatted(address, backends, check, listeners, databases.pools(), ha.apply(host)));
        }
        clients = startJava(CLIENTS, "clients", StickyClients.class, address, Integer.toString(databaseCount));
        startBackends(BACKENDS);
        if (databaseCount > 0) {
            databases.startLeaders();
        }
    }

    DatabasePools databases() {
        return databases;
    }

    /**
     * Starts the load if need be, and waits until each client was served after an instant. Asserts that since the last
     * call no client changed its backend, and none went without responses for {@code silence}.
     */
    StickyClients.Report awaitAllServed(String step, long afterNanos, Duration silence) {
        StickyClients.Report report = awaitSessionsKept(step, afterNanos, silence);
        assertThat(report.fromStandbys())
                .as(() -> "responses from standbys, " + step + "\n" + logs())
                .isZero();
        return report;
    }

    /** Like {@link #awaitAllServed}, but the clients of databases may reach standbys. */
    StickyClients.Report awaitSessionsKept(String step, long afterNanos, Duration silence) {
        clients.tell(afterNanos);
        StickyClients.Report report = StickyClients.Report.parse(clients.answer(PATIENCE));
        System.out.println(step + ": " + report);
        assertThat(report.backends()).as("backends in use, %s", step).isGreaterThan(1);
        assertThat(report.moved())
                .as(() -> "clients that changed backends, " + step + "\n" + logs())
                .isZero();
        assertThat(report.silenceMillis())
                .as(() -> "UDP silence, " + step + "\n" + logs())
                .isLessThan(silence.toMillis());
        // An HTTP client also waits for the timeouts of a lost request and a lost connect.
        assertThat(report.httpSilenceMillis())
                .as(() -> "HTTP silence, " + step + "\n" + logs())
                .isLessThan(silence.toMillis() + 2L * StickyClients.TIMEOUT_MILLIS);
        return report;
    }
}
