package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.behaviour.health.Watched;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.NpmPackages;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real socket.io clients that poll, behind the README's pool with a healthy primary and an idle backup. */
@Tag("overload")
@ExtendWith(OwnNetwork.class)
class SocketIoIT {

    /** Two servers and 20 clients. The primary sends some events 0.4 s apart, and then 20 events 2 s apart. */
    private static final String SITE = """
            const { Server } = require('socket.io'), { io } = require('socket.io-client');
            const { once } = require('events'), { setTimeout: pause } = require('timers/promises');
            const [url, quick] = [process.argv[1], Number(process.argv[2])];
            const serve = port => new Server(require('http').createServer((_, response) => response.end()).listen(port, '127.0.0.1'));
            const primary = serve(3001), backup = serve(3002);
            const fail = why => { console.log(why); process.exit(1); };
            backup.engine.on('connection_error', error => fail(`the backup got ${error.req.url}`));
            const started = once(process, 'SIGUSR2');
            console.log('listening');
            (async () => {
              await started;
              const clients = Array.from({ length: 20 }, () =>
                  io(url, { transports: ['polling'], forceNew: true, reconnection: false, withCredentials: true })
                      .on('connect_error', fail).on('disconnect', fail));
              const all = name => Promise.all(clients.map(client => new Promise(done => client.once(name, done))));
              await all('connect');
              for (let event = 0; event < quick + 20; event++) {
                await pause(event < quick ? 400 : 2000);
                primary.emit('news');
                await all('news');
              }
              console.log(`${primary.engine.clientsCount} clients got every event`);
              process.exit(0);
            })();
            """;

    @TempDir
    private static Path directory;

    @BeforeAll
    static void install() throws Exception {
        NpmPackages.install(directory, "socket.io@4.8.1", "socket.io-client@4.8.1");
    }

    @ParameterizedTest
    @CsvSource({"'', 0", "'affinity: { cookie: { name: LB } }', 22"})
    void noClientIsDisconnected(String affinity, String quickEvents) throws Exception {
        try (ChildProcess site = Shell.HOST.start(
                "cd \"$1\"; exec \"$2\" -e \"$3\" http://127.0.0.1:8080 \"$4\"",
                directory,
                Programs.node(),
                SITE,
                quickEvents)) {
            site.awaitLine("listening"::equals);
            try (Watched node = new Watched(TestNode.start("""
                    listeners: [ { name: web, bind: "127.0.0.1:8080", protocol: http, pool: web } ]
                    pools:
                      - name: web
                        health-check: { type: http, path: /healthz }
                        overload: on
                        %s
                        zones:
                          - { name: zone-a, endpoints: [ 127.0.0.1:3001 ] }
                          - { name: zone-b, role: backup, endpoints: [ 127.0.0.1:3002 ] }
                    """.formatted(affinity)))) {
                node.awaitHealth(Health.UP, Health.UP);
                site.signal("USR2");
                site.awaitExit(180);
                assertThat(site.lines()).containsExactly("listening", "20 clients got every event");
            }
        }
    }
}
