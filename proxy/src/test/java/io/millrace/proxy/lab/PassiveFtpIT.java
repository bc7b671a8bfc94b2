package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Passive FTP between curl and two vsftpd servers, as docs/traffic/PORT-RANGES.md sets it up. */
@Tag("traffic")
@ExtendWith(OwnNetwork.class)
class PassiveFtpIT {

    private static ChildProcess vsftpd(Path directory, String host) throws IOException {
        Path root = Files.createDirectory(directory.resolve(host));
        Files.writeString(root.resolve("name"), host);
        Path file = Files.writeString(directory.resolve(host + ".conf"), """
                listen=YES
                listen_address=%s
                run_as_launching_user=YES
                seccomp_sandbox=NO
                anonymous_enable=YES
                anon_root=%s
                write_enable=YES
                anon_upload_enable=YES
                pasv_min_port=10000
                pasv_max_port=10100
                pasv_address=127.0.0.9
                """.formatted(host, root));
        ChildProcess server = Shell.HOST.start("exec vsftpd \"$1\"", file);
        Poll.until(() -> "vsftpd listens: " + server.lines(), () -> listens(host));
        return server;
    }

    private static boolean listens(String host) {
        try (var _ = new Socket(host, 21)) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static String download(int client) throws Exception {
        String mode = client % 2 == 0 ? "--epsv" : "--disable-epsv";
        return Shell.HOST.run("curl -sS -m 20 $1 --interface 127.0.1.$2 ftp://127.0.0.9/name", mode, client);
    }

    @Test
    void commandsAndDataReachOneServerAndMoveTogetherWhenItStops(@TempDir Path directory) throws Exception {
        try (ChildProcess one = vsftpd(directory, "127.0.0.1");
                ChildProcess _ = vsftpd(directory, "127.0.0.2");
                TestNode node = TestNode.start("""
                        listeners: [ { name: ftp, bind: [ 127.0.0.9:21, 127.0.0.9:10000-10100 ], protocol: tcp, pool: ftp } ]
                        pools:
                          - name: ftp
                            affinity: { table: { on: source } }
                            health-check: { type: tcp, port: 21 }
                            endpoints: [ 127.0.0.1, 127.0.0.2 ]
                        """)) {
            Set<String> servers = new HashSet<>();
            for (int client = 1; client <= 20; client++) {
                String server = download(client);
                servers.add(server);
                Shell.HOST.run("echo up | curl -sS -m 20 --interface 127.0.1.$1 -T - ftp://127.0.0.9/from-$1", client);
                assertThat(directory.resolve(server).resolve("from-" + client)).hasContent("up");
                assertThat(download(client)).isEqualTo(server);
            }
            assertThat(servers).containsExactlyInAnyOrder("127.0.0.1", "127.0.0.2");
            assertThat(node.meters()).contains("127.0.0.2").doesNotContain("127.0.0.2:");

            one.signal("KILL");
            one.awaitExitCode(30);
            for (int client = 1; client <= 20; client++) {
                assertThat(download(client)).isEqualTo("127.0.0.2");
            }
        }
    }
}
