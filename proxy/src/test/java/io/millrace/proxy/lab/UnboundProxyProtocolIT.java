package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A real Unbound learns the address of a UDP client from the PROXY header. */
@Tag("traffic")
@ExtendWith(OwnNetwork.class)
class UnboundProxyProtocolIT {

    @Test
    void itsAccessRulesSeeTheClientAndItsHealthCheckPasses(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("unbound.conf"), """
                server:
                    interface: 127.0.0.1@5353
                    proxy-protocol-port: 5353
                    access-control: 127.0.1.2/32 refuse
                    local-data: "example.com. A 192.0.2.7"
                    log-queries: yes
                    directory: "%s"
                    chroot: ""
                    username: ""
                    pidfile: ""
                    use-syslog: no
                    module-config: "iterator"
                """.formatted(directory));
        try (ChildProcess unbound = new ChildProcess(Map.of(), Programs.unbound(), "-d", "-c", file.toString())) {
            unbound.awaitLine(line -> line.contains("start of service"));
            try (TestNode _ = TestNode.start("""
                    listeners: [ { name: dns, bind: [ 127.0.0.9:53, "[::1]:53" ], protocol: udp, pool: dns } ]
                    pools:
                      - name: dns
                        proxy-protocol: v2
                        endpoints: [ 127.0.0.1:5353 ]
                        health-check:
                          type: udp
                          send: '\\x12\\x34\\x01\\x00\\x00\\x01\\x00\\x00\\x00\\x00\\x00\\x00\\x07example\\x03com\\x00\\x00\\x06\\x00\\x01'
                          expect-prefix: '\\x12\\x34\\x85\\x80'
                    """)) {
                unbound.awaitLine(line -> line.contains("127.0.0.1 example.com. SOA"));

                assertThat(Shell.HOST.run("dig -b 127.0.1.1 @127.0.0.9 example.com"))
                        .contains("192.0.2.7");
                assertThat(Shell.HOST.run("dig -b 127.0.1.2 @127.0.0.9 example.com"))
                        .contains("REFUSED");
                assertThat(Shell.HOST.run("dig @::1 example.com")).contains("192.0.2.7");
                unbound.awaitLine(line -> line.contains("127.0.1.1 example.com. A"));
                unbound.awaitLine(line -> line.contains("::1 example.com. A"));
            }
        }
    }
}
