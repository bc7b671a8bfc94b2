package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.lab.NpmPackages;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Two socket.io servers, with each transport in Chromium. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class SocketIoBrowserIT {

    private static final String SERVER = """
            NODE_PATH=$2/node_modules "$1" - <<'END' &
            for (const port of [3001, 3002]) {
              const http = require('http').createServer((_, response) => response
                  .setHeader('Content-Type', 'text/html').end('<script src="/socket.io/socket.io.js"></script>'));
              require('socket.io')(http.listen(port, '127.0.0.1'))
                  .on('connection', client => client.on('message', (...parts) => client.send(...parts)));
            }
            END
            await fetch 127.0.0.1:3002
            """;

    private static final String CLIENT = """
            const text = 'ü'.repeat(3000);
            window.errors = [];
            window.sessions = [['polling'], ['websocket'], ['polling', 'websocket']].map(transports => {
              const socket = io({ transports, forceNew: true, reconnection: false }), session = { socket, echoes: 0 };
              const send = () => window.pollsOnly && !transports.includes('websocket')
                  ? setTimeout(send, 100) : socket.send(session.echoes, text);
              const fail = why => errors.push(`${transports}: ${why}`);
              socket.on('connect', send).on('connect_error', fail).on('disconnect', fail).on('message', (number, echo) => {
                if (number !== session.echoes++ || echo !== text) fail(`wrong message ${number}`);
                setTimeout(send, 100);
              });
              return session;
            });
            """;

    @TempDir
    private static Path packages;

    @BeforeAll
    static void install() throws Exception {
        NpmPackages.install(packages, "socket.io@4.8.4");
    }

    private static void awaitEchoes(Browser browser) {
        browser.run("sessions.forEach(each => each.wanted = each.echoes + 20)");
        browser.await("errors.length || sessions.every(each => each.echoes >= each.wanted)");
        assertThat(browser.run("return errors")).isEmpty();
    }

    @EachSetup
    void noSessionEndsOrLosesAMessage(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("socket.io", setup, directory);
                Browser browser = Browser.start()) {
            application.start(SERVER, Programs.node(), packages);
            browser.open(application.url());
            browser.run(CLIENT);
            awaitEchoes(browser);
            // Chromium fails a request that it starts just as a GOAWAY arrives, so over HTTP/2 the poll only waits.
            browser.run("window.pollsOnly = location.protocol === 'https:'");
            application.reloadAndUpgrade();
            browser.run("window.pollsOnly = false");
            awaitEchoes(browser);
            assertThat(browser.run("return sessions.map(each => each.socket.io.engine.transport.name).join()")
                            .asString())
                    .isEqualTo("polling,websocket,websocket");
        }
    }
}
