package io.millrace.proxy.config.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.Samples;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnixSocketSpecTest {

    private static String file(String listener, String pool) {
        return "listeners: [ { name: a, pool: p, %s } ]\npools: [ { name: p, %s } ]\n".formatted(listener, pool);
    }

    private static List<EndpointConfig> endpoints(String pool) {
        Config config =
                Samples.valid(file("bind: 80, protocol: tcp", pool), Map.of()).config();
        return config.pools().get(0).zones().get(0).endpoints();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bind: unix:/a, protocol: udp                        | udp on a Unix socket
            bind: 80, protocol: tcp, socket: { mode: 600 }      | socket without a Unix socket
            bind: unix:/a, protocol: tcp, socket: { mode: 680 } | three octal digits
            bind: [ unix:/a, unix://a ], protocol: tcp          | duplicate bind "unix:/a"
            bind: unix:a.sock, protocol: tcp                    | not a socket path
            bind: unix:@a, protocol: tcp                        | not a socket path
            bind: unix:/run/, protocol: tcp                     | not a socket path
            bind: "unix:/a\\0b", protocol: tcp                  | not a socket path
            """)
    void refusesAListener(String keys, String problem) {
        assertThat(Samples.problems(file(keys, "endpoints: [ 10.0.0.1:80 ]"), Map.of()))
                .singleElement()
                .asString()
                .contains(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            udp | endpoints: [ unix:/a ]                                                       | datagrams to a pool with Unix
            tcp | endpoints: [ unix:/a, unix:/a ]                                              | duplicate endpoint "unix:/a"
            tcp | endpoints: [ { address: unix:/a, resolve: first } ]                          | resolve is for host names
            tcp | endpoints: [ unix:/a ], via: wan                                             | Unix socket behind a link
            tcp | endpoints: [ unix:/a ], health-check: { type: udp, send: x }                 | udp check of a Unix socket
            tcp | endpoints: [ unix:/a ], health-check: { type: tcp, port: 80 }                | check port for a Unix socket
            tcp | endpoints: [ unix:/a ], health-check: { type: tcp, source: 10.0.0.1 }        | check source for a Unix socket
            tcp | endpoints: [ unix:/a ], health-check: { type: tcp, address: 10.0.0.1 }       | has no port
            tcp | endpoints: [ { address: unix:/a, check-port: 80 } ], health-check: { type: tcp } | check port for a Unix
            """)
    void refusesAPool(String protocol, String keys, String problem) {
        String links = "links: [ { name: wan, interface: eth0 } ]\n";
        assertThat(Samples.problems(links + file("bind: 80, protocol: " + protocol, keys), Map.of()))
                .singleElement()
                .asString()
                .contains(problem);
    }

    @ParameterizedTest
    @CsvSource({"nio, unix:/a, 10.0.0.1:80", "io_uring, unix:/a, 10.0.0.1:80", "nio, 80, unix:/a"})
    void needsATransportThatCanBeEpoll(String transport, String bind, String endpoint) {
        String file = file("protocol: tcp, bind: " + bind, "endpoints: [ " + endpoint + " ]");

        assertThat(Samples.problems("node: { transport: " + transport + " }\n" + file, Map.of()))
                .singleElement()
                .asString()
                .contains("Unix socket on the " + transport + " transport");
        Samples.valid("node: { transport: epoll }\n" + file, Map.of());
    }

    @Test
    void aCheckMayGoToAnotherAddressAndPort() {
        EndpointConfig endpoint = endpoints("endpoints: [ { address: unix:/a, check-port: 81 } ],"
                        + " health-check: { type: tcp, address: 10.0.0.1 }")
                .get(0);

        assertThat(endpoint.healthCheck().of(endpoint, null).target().address())
                .isEqualTo(new InetSocketAddress(IpLiteral.parseOrNull("10.0.0.1"), 81));
    }

    @Test
    void aHostCalledUnixIsStillAHost() {
        assertThat(endpoints("endpoints: [ unix:80 ]").get(0).hostName()).isEqualTo("unix");
    }

    @Test
    void pathsUpToTheLimitKeepTheirTextAndIdentity() {
        Random random = new Random(36);
        Map<InetSocketAddress, String> seen = new HashMap<>();
        ScalarType<InetSocketAddress> type = UnixSocketSpec.orUnix(Addresses.endpoint());
        for (int length = 1; length <= 105; length++) {
            StringBuilder name = new StringBuilder();
            random.ints(length, '0', '~').forEach(name::appendCodePoint);
            for (String text :
                    List.of("unix:/" + name, "unix:/" + name.toString().toLowerCase(Locale.ROOT))) {
                InetSocketAddress address = type.ofText(text);
                assertThat(IpLiteral.textWithPort(address)).isEqualTo(text);
                assertThat(seen.computeIfAbsent(address, unseen -> text)).isEqualTo(text);
            }
        }
        String tooLong = file("bind: 80, protocol: tcp", "endpoints: [ unix:/" + "a".repeat(106) + " ]");
        assertThat(Samples.problems(tooLong, Map.of()))
                .singleElement()
                .asString()
                .contains("socket path of 107 characters", "at most 106");
    }
}
