package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The access log in a real rsyslog, which prints what it has parsed. */
@Tag("lab")
@Timeout(120)
@ExtendWith(CleanState.class)
final class RsyslogIT {

    private static final String PID = " " + ProcessHandle.current().pid();

    @TempDir
    private Path directory;

    private final int port;

    RsyslogIT() throws IOException {
        port = ReservedPort.next();
    }

    private ChildProcess rsyslog() throws IOException {
        Files.writeString(directory.resolve("rsyslog.conf"), """
                module(load="imuxsock" SysSock.Name="%s/log")
                module(load="imtcp")
                input(type="imtcp" address="127.0.0.1" port="%d")
                template(name="parsed" type="string" string="%%pri-text%% %%programname%% %%procid%% [%%msg%%]\\n")
                action(type="omfile" file="%s/messages" template="parsed")
                """.formatted(directory, port, directory));
        return Shell.HOST.start("exec rsyslogd -n -i NONE -f \"$1/rsyslog.conf\"", directory);
    }

    private ChildProcess messages() throws IOException {
        return Shell.HOST.start("touch \"$1\"; exec tail -n +1 -s 0.05 -f \"$1\"", directory.resolve("messages"));
    }

    private String config(String keys) {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes: [ { respond: { status: 200 } } ]
                    access-log: { %s, format: "%%{target}", queue: 64KiB }
                """.formatted(keys.replace("SOCKET", "syslog+unix://" + directory.resolve("log")));
    }

    private static String get(String target) {
        return "GET " + target + " HTTP/1.1\r\nHost: a\r\n\r\n";
    }

    @Test
    @ExpectedLog("access log syslog.*lines wait")
    void linesWaitForTheDaemonAndFollowAReload() throws Exception {
        try (ChildProcess messages = messages();
                TestNode node = TestNode.start(1, config("to: 'SOCKET', facility: local2"))) {
            assertThat(node.exchange(get("/early")).status()).isEqualTo(200);
            try (ChildProcess _ = rsyslog()) {
                messages.awaitLine(("local2.info millrace" + PID + " [ /early]")::equals);
            }
            assertThat(node.exchange(get("/between")).status()).isEqualTo(200);
            try (ChildProcess _ = rsyslog()) {
                messages.awaitLine(("local2.info millrace" + PID + " [ /between]")::equals);
                assertThat(node.meter("millrace.accesslog.dropped")).isZero();

                node.reload(config("to: 'SOCKET'"));
                node.exchange(get("/default"));
                messages.awaitLine(("local0.info millrace" + PID + " [ /default]")::equals);

                node.reload(config("to: 'syslog+tcp://127.0.0.1:" + port + "', facility: daemon"));
                node.exchange(get("/tcp"));
                messages.awaitLine(("daemon.info millrace" + PID + " [/tcp]")::equals);
            }
        }
    }

    @Test
    @Tag("process")
    @ExpectedLog("access log syslog.*lines wait")
    void aStoppedDaemonCostsOnlyTheLinesThatAreCounted() throws Exception {
        int requests = 2000;
        try (ChildProcess messages = messages();
                ChildProcess daemon = rsyslog();
                TestNode node = TestNode.start(1, config("to: 'SOCKET'"));
                RawClient client = node.connect()) {
            client.exchange(get("/first"));
            messages.awaitCount("/first", 1);
            daemon.signal("STOP");
            try {
                for (int request = 0; request < requests; request++) {
                    assertThat(client.exchange(get("/long" + "x".repeat(1000))).status())
                            .isEqualTo(200);
                }
            } finally {
                daemon.signal("CONT");
            }

            assertThat(node.meter("millrace.accesslog.dropped")).isPositive();
            Await.until(
                    "each line has arrived or was counted",
                    () -> messages.count("/long") + node.meter("millrace.accesslog.dropped") == requests);
            client.exchange(get("/last"));
            messages.awaitCount("/last", 1);
        }
    }
}
