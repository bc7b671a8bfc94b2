package io.millrace.proxy.config.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.probe.Target.ProxyHeader;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Samples;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.PortRange;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PortRangesTest {

    private static String file(String listener, String pool) {
        return "listeners: [ { name: a, pool: p, %s } ]\npools: [ { name: p, %s } ]\n".formatted(listener, pool);
    }

    private static Config valid(String listener, String pool) {
        return Samples.valid(file(listener, pool), Map.of()).config();
    }

    @Test
    void rangesAreReadAndWrittenBack() {
        Random random = new Random(1);
        for (int round = 0; round < 50; round++) {
            List<String> written = new ArrayList<>();
            int ports = 0;
            for (int port = 1 + random.nextInt(60_000); written.size() < 5; port += 1 + random.nextInt(2)) {
                int more = random.nextInt(4);
                String host =
                        List.of("0.0.0.0", "10.0.0.1", "[0:0:0:0:0:0:0:1]").get(random.nextInt(3));
                written.add(host + ":" + port + (more == 0 ? "" : "-" + (port + more)));
                ports += more + 1;
                port += more;
            }
            String bind = "bind: [ \"" + String.join("\", \"", written) + "\" ], protocol: tcp";
            ListenerConfig listener =
                    valid(bind, "endpoints: [ 10.0.0.2:80 ]").listeners().getFirst();

            assertThat(listener.binds())
                    .as(bind)
                    .hasSize(ports)
                    .extracting(InetSocketAddress::getPort)
                    .isSorted();
            assertThat(PortRange.texts(listener.binds(), listener.ranges(), IpLiteral::textWithPort))
                    .isEqualTo(written);
        }
    }

    @Test
    void anEndpointOfAnyKindCanLackItsPort() {
        Config config = valid(
                "bind: 10.0.0.9:80-81, protocol: udp",
                "endpoints: [ 10.0.0.1, \"[::2]\", FTP.example.com, localhost, \"udp://b\" ]");

        assertThat(config.pools().getFirst().zones().getFirst().endpoints())
                .extracting(EndpointConfig::address)
                .extracting(EndpointAddress::text)
                .containsExactly("10.0.0.1", "[0:0:0:0:0:0:0:2]", "ftp.example.com", "127.0.0.1", "b");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ":90-80"                    | tcp  | endpoints: [ a:1 ]          | not a port range
            ":0-80"                     | tcp  | endpoints: [ a:1 ]          | not a port range
            ":80-65536"                 | tcp  | endpoints: [ a ]            | not a port range
            [ 80-900, 10.0.0.1:85-999 ] | tcp  | endpoints: [ a:1 ]          | duplicate bind "10.0.0.1:85"
            [ 10.0.0.1:1-65535, 10.0.0.2:1-65535, 10.0.0.3:1-9 ] | tcp | endpoints: [ a:1 ] | too many ports
            80-81                       | tcp  | endpoints: [ a:80-81 ]      | the host alone
            80                          | tcp  | endpoints: [ a ]            | no port in "a" (expected: a port, as in a:80; it can
            80-81                       | http | endpoints: [ a ]            | the http listener a needs one
            80-81                       | tcp  | endpoints: [ a, b:80 ]      | other endpoints of the pool have one
            [ 80, unix:/a ]             | tcp  | endpoints: [ a ]            | Unix socket has none
            80-81                       | udp  | endpoints: [ localhost ]    | connect to itself
            10.0.0.1:80-81              | tcp  | endpoints: [ 10.0.0.1 ]     | connect to itself
            80-81 | tcp | endpoints: [ a ], discovery: { file: /e.yaml }     | discovered endpoints have ports
            80-81 | tcp | endpoints: [ a ], health-check: { type: tcp }      | no port to check
            80-81 | tcp | endpoints: [ a ], close-on: [ failback ], failover: { overprovisioning: off } | failback needs a health-check
            80    | udp | endpoints: [ a:1 ], proxy-protocol: v1             | version 1 is for TCP only
            80    | udp | endpoints: [ a:1 ], health-check: { type: udp, send: x, proxy-protocol: v1 } | version 1 is for TCP only
            10.0.0.9:80-81, forwarding: nat | tcp | endpoints: [ 10.0.0.1 ]  | balances each port by itself
            """)
    void oneMistakeIsOneProblem(String bind, String protocol, String pool, String problem) {
        assertThat(Samples.problems(file("bind: " + bind + ", protocol: " + protocol, pool), Map.of()))
                .singleElement()
                .asString()
                .contains(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            udp | send: x                               | V2
            tcp | send: x                               | NONE
            udp | send: x, port: 54                     | NONE
            udp | send: x, proxy-protocol: off          | NONE
            udp | send: x, port: 54, proxy-protocol: v2 | V2
            """)
    void aUdpCheckHasTheProxyHeaderOfTheDatagrams(String protocol, String check, ProxyHeader expected) {
        Config config = valid(
                "bind: 53, protocol: " + protocol,
                "endpoints: [ a:53 ], proxy-protocol: v2, health-check: { type: udp, " + check + " }");

        assertThat(config.pools().getFirst().healthCheck().proxyHeader()).isEqualTo(expected);
    }
}
