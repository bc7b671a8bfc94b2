package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.behaviour.health.Watched;
import io.millrace.proxy.feature.capacity.NodeCapacity;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.NpmPackages;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real socket.io clients that poll, behind a healthy pool with {@code overload}. */
@Tag("overload")
@ExtendWith(OwnNetwork.class)
class SocketIoIT {

    /** Two servers, and clients that join one by one. Then the primary sends an event after each pause. */
    private static final String SITE = """
            const { Server } = require('socket.io'), { io } = require('socket.io-client');
            const { once } = require('events'), { setTimeout: pause } = require('timers/promises');
            const [port, count, joinMillis, pageMillis, ...pauses] = process.argv.slice(1).map(Number);
            const url = `http://127.0.0.1:${port}`;
            const serve = port => new Server(require('http').createServer((_, response) => response.end()).listen(port, '127.0.0.1'));
            const primary = serve(port + 1), backup = serve(port + 2);
            const fail = why => { console.log(why); process.exit(1); };
            backup.engine.on('connection_error', error => fail(`the backup got ${error.req.url}`));
            const started = once(process, 'SIGUSR2');
            console.log('listening');
            (async () => {
              await started;
              if (pageMillis) setInterval(() => require('http').get(url, page => page.resume()), pageMillis);
              const received = Array.from({ length: count }, () => 0);
              await Promise.all(received.map(async (_, index) => {
                await pause(index * joinMillis);
                await once(io(url, { transports: ['polling'], forceNew: true, reconnection: false, withCredentials: true })
                    .on('connect_error', fail).on('disconnect', fail).on('news', () => {
                      received[index]++;
                      if (received.every(events => events === pauses.length)) {
                        console.log(`${primary.engine.clientsCount} clients got every event`);
                        process.exit(0);
                      }
                    }), 'connect');
              }));
              let due = performance.now();
              for (const millis of pauses) {
                due += millis;
                await pause(Math.max(0, due - performance.now()));
                for (const client of primary.sockets.sockets.values()) {
                  client.emit('news');
                  // Sends it, then blocks for 2 ms as if rendering the next client's event.
                  await new Promise(process.nextTick);
                  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
                }
              }
            })();
            """;

    @TempDir
    private static Path directory;

    @BeforeAll
    static void install() throws Exception {
        NpmPackages.install(directory, "socket.io@4.8.4", "socket.io-client@4.8.4");
    }

    @ParameterizedTest
    @CsvSource({"'', 0", "'affinity: { cookie: { name: LB } }', 22"})
    void noClientIsDisconnected(String affinity, String quickEvents) throws Exception {
        String pauses = "400 ".repeat(Integer.parseInt(quickEvents)) + "2000 ".repeat(20);
        String zones = """
                zones: [ { name: zone-a, endpoints: [ 127.0.0.1:3001 ] },
                         { name: zone-b, role: backup, endpoints: [ 127.0.0.1:3002 ] } ],
                """;
        try (ChildProcess site = startSite(3000, 20, 0, 0, pauses);
                Watched node = startNode(3000, zones.replace('\n', ' ') + affinity)) {
            node.awaitHealth(Health.UP, Health.UP);
            assertEveryEventArrives(site, 20);
        }
    }

    /** Whether a burst of polls resembles a queue depends on its timing, so several sites run. */
    @Test
    void pollsThatGrowLongerAreNoOverload() throws Exception {
        try (Background threads = new Background()) {
            var sites = Stream.of(3010, 3020, 3030, 3040, 3050)
                    .map(port -> threads.start(() -> lengthenPolls(port)))
                    .toList();
            List<Reaction> reactions = new ArrayList<>();
            for (Future<Reaction> site : sites) {
                reactions.add(site.get());
            }
            assertThat(reactions).containsOnly(new Reaction(0, false, List.of()));
        }
    }

    private record Reaction(double queuedRequests, boolean learnedCapacity, List<?> problems) {}

    private static Reaction lengthenPolls(int port) throws Exception {
        String pauses = "300 300 300 300 500 500 700 1000 1300 1600 " + "2000 ".repeat(12);
        try (ChildProcess site = startSite(port, 30, 200, 3000, pauses);
                Watched watched = startNode(port, "endpoints: [ 127.0.0.1:%d ]".formatted(port + 1))) {
            watched.awaitHealth(Health.UP);
            assertEveryEventArrives(site, 30);

            TestNode node = watched.node();
            return new Reaction(
                    node.meter("millrace.pool.queued"),
                    node.node().context().part(NodeCapacity.class).latest() != null,
                    node.node().problems().problems());
        }
    }

    private static ChildProcess startSite(int port, int clients, int joinMillis, int pageMillis, String pausesMillis)
            throws Exception {
        ChildProcess site = Shell.HOST.start(
                "cd \"$1\"; exec \"$2\" -e \"$3\" $4 $5 $6 $7 $8",
                directory,
                Programs.node(),
                SITE,
                port,
                clients,
                joinMillis,
                pageMillis,
                pausesMillis);
        site.awaitLine("listening"::equals);
        return site;
    }

    private static Watched startNode(int port, String poolKeys) throws Exception {
        return new Watched(TestNode.start("""
                listeners: [ { name: web, bind: "127.0.0.1:%d", protocol: http, pool: web } ]
                pools: [ { name: web, health-check: { type: http, path: /healthz }, overload: on, %s } ]
                """.formatted(port, poolKeys)));
    }

    private static void assertEveryEventArrives(ChildProcess site, int clients) throws Exception {
        site.signal("USR2");
        site.awaitExit(180);
        assertThat(site.lines()).containsExactly("listening", clients + " clients got every event");
    }
}
