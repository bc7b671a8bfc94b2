package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import io.netty.channel.epoll.Epoll;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** EADDRNOTAVAIL in German: a node in a network namespace without IPv6 has an IPv6 and an IPv4 endpoint in each pool. */
@Tag("traffic")
class NoSourceAddressIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String WITH_LOOPBACK = "ip link set lo up && exec \"$@\"";
    private static final String SETUP = """
            listeners:
              - { name: web, bind: 127.0.0.1:0, protocol: http, pool: web }
              - { name: tcp, bind: 127.0.0.1:0, protocol: tcp, pool: tcp }
              - { name: udp, bind: 127.0.0.1:0, protocol: udp, pool: udp }
            pools:
              - { name: checked, health-check: { type: tcp, interval: 100ms, fall: 1 }, endpoints: [ "[::1]:%1$d" ] }
              - { name: web, balance: first-available, endpoints: [ "[::1]:%1$d", 127.0.0.1:%1$d ] }
              - { name: tcp, balance: first-available, endpoints: [ "[::1]:%1$d", 127.0.0.1:%1$d ] }
              - { name: udp, balance: first-available, endpoints: [ "[::1]:%2$d", 127.0.0.1:%2$d ] }
            """;

    @TempDir
    private static Path locales;

    @BeforeAll
    static void compileLocale() throws Exception {
        String german = locales.resolve("de_DE.UTF-8").toString();
        try (ChildProcess localedef = new ChildProcess(Map.of(), "localedef", "-i", "de_DE", "-f", "UTF-8", german)) {
            assertThat(localedef.awaitExit())
                    .as("needs the Debian package locales: %s", localedef.lines())
                    .isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"epoll", "nio"})
    void theNextEndpointServesAndTheCauseIsLogged(String transport) throws Exception {
        Map<String, String> german = Map.of("LOCPATH", locales.toString(), "LC_ALL", "de_DE.UTF-8", "LANGUAGE", "de");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        try (ChildProcess child = new ChildProcess(
                german,
                "unshare",
                "-rn",
                "sh",
                "-c",
                WITH_LOOPBACK,
                "sh",
                java,
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dmillrace.test.transport=" + transport,
                "-cp",
                System.getProperty("java.class.path"),
                Inside.class.getName())) {
            assertThat(child.awaitExit(60)).as("%s", child.lines()).isZero();
        }
    }

    /** The checks that run inside the namespace; a failed one ends the process with exit code 1. */
    static final class Inside {
        private Inside() {}

        public static void main(String[] arguments) throws Exception {
            // After the JVM and Netty have seen IPv6, so that they leave it to the kernel to refuse.
            Epoll.ensureAvailability();
            ServerSocketChannel.open().close();
            Files.writeString(Path.of("/proc/sys/net/ipv6/conf/lo/disable_ipv6"), "1");
            CapturedLog log = CapturedLog.attached();
            try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("ok"));
                    UdpBackend udp = UdpBackend.start("ok");
                    TestNode node = TestNode.start(1, SETUP.formatted(backend.port(), udp.port()));
                    RawClient tcpClient = RawClient.connect(node.address("tcp"));
                    UdpClient udpClient = UdpClient.of(node.address("udp"))) {
                assertThat(node.exchange(GET).text()).isEqualTo("ok");
                assertThat(tcpClient.exchange(GET).text()).isEqualTo("ok");
                assertThat(udpClient.ask("first")).isEqualTo("ok:first");
                Await.until("three probes", () -> node.node().health().checks().inconclusive() >= 3);
                assertThat(node.node().health().pools().get(0).members().get(0).health())
                        .isEqualTo(Health.UNKNOWN);
                assertThat(log.lines()).anyMatch(line -> line.message().matches(".*EADDRNOTAVAIL.*Adresse.*"));
            }
        }
    }
}
