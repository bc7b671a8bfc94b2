package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.proxy.testing.UnixPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node whose only capability is CAP_CHOWN can neither connect to a socket file that it gave away nor chmod it. */
@Tag("process")
@Timeout(180)
class UnixSocketOwnerIT {

    @TempDir
    Path directory;

    @Test
    void aFileOfAnotherUserIsChangedReplacedAndRemoved() throws Exception {
        assumeThat(Files.getAttribute(directory, "unix:uid"))
                .as("chown needs root")
                .isEqualTo(0);
        try (ChildProcess node = run(config("0600"))) {
            node.awaitCount("pool app", 1);
            config("0640");
            node.signal("HUP");
            node.awaitCount("configuration reloaded", 1);
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket())))
                    .isEqualTo("rw-r-----");
            assertThat(Files.getOwner(socket()).getName()).isEqualTo("nobody");

            try (ChildProcess second = run(config("0640"))) {
                assertThat(second.awaitExit()).isNotZero();
                assertThat(second.count("in use by another program")).isOne();
            }
            node.signal("KILL");
            node.awaitExit();
        }
        assertThat(socket()).exists();
        try (ChildProcess node = run(config("0640"))) {
            node.awaitCount("pool app", 1);
            assertThat(UnixPeer.get(socket())).isEqualTo("hello");
            node.signal("TERM");
            assertThat(node.awaitExit()).isZero();
        }
        assertThat(socket()).doesNotExist();
    }

    private Path socket() {
        return directory.resolve("web.sock");
    }

    private Path config(String mode) throws IOException {
        return Files.writeString(directory.resolve("millrace.yaml"), """
                node: { workers: 1 }
                listeners:
                  - name: web
                    bind: 'unix:%s'
                    socket: { user: nobody, mode: '%s' }
                    protocol: http
                    respond: { body: hello }
                pools: [ { name: app, endpoints: [ 'unix:%1$s' ] } ]
                """.formatted(socket(), mode));
    }

    private ChildProcess run(Path config) throws IOException {
        return Shell.HOST
                .through(
                        "env",
                        "MILLRACE_JAVA=" + System.getProperty("java.home"),
                        "MILLRACE_JVM_OPTS=" + MillraceProgram.QUICK_START,
                        "MILLRACE_RUNTIME_DIR=" + directory)
                .start("exec setpriv --bounding-set=-all,+chown ../bin/millrace run \"$1\"", config);
    }
}
