package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.LogConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.control.client.CommandFailure;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The flags of {@code millrace proxy}, seen through {@code --print}. */
final class ProxyCommandTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @Test
    void printsTheEquivalentFile() {
        printed("--from :8080 --to 127.0.0.1:3000 --to 127.0.0.1:3001");
        assertThat(out).hasToString("""
                listeners:
                  - name: proxy
                    bind:
                      - ":8080"
                    protocol: http
                    pool: backends
                pools:
                  - name: backends
                    health-check: { type: tcp }
                    endpoints:
                      - "127.0.0.1:3000"
                      - "127.0.0.1:3001"
                """);
        assertThat(err).hasToString("");
    }

    @ParameterizedTest
    @CsvSource({
        "8080, 0.0.0.0, 8080",
        "*:8080, 0.0.0.0, 8080",
        "localhost:8080, 127.0.0.1, 8080",
        "http://localhost:8080/, 127.0.0.1, 8080",
        "HTTP://[::1], 0:0:0:0:0:0:0:1, 80",
        "[::]:8080, 0:0:0:0:0:0:0:0, 8080"
    })
    void acceptsListenAddresses(String from, String host, int port) {
        assertThat(printed("--from " + from + " --to :3000").listeners().get(0).binds())
                .singleElement()
                .satisfies(bind -> {
                    assertThat(bind.getAddress().getHostAddress()).isEqualTo(host);
                    assertThat(bind.getPort()).isEqualTo(port);
                });
    }

    @ParameterizedTest
    @CsvSource({
        "3000, localhost:3000, false",
        ":3000, localhost:3000, false",
        "[::1]:3000, [::1]:3000, false",
        "http://app.example/, http://app.example/, false",
        "https://app.example, https://app.example, true"
    })
    void acceptsBackendAddresses(String to, String written, boolean tls) {
        printed("--from 8080 --to " + to);
        assertThat(out.toString()).endsWith("- \"" + written + "\"\n");
        assertThat(out.toString().contains("tls: {}")).isEqualTo(tls);
    }

    @Test
    void asksForACertificateForEachHttpsName() {
        Config config = printed("--from https://Example.com --from https://www.example.com/ --to 3000"
                + " --email ops@example.com --accept-terms --state-dir /tmp/it's");
        assertThat(config.node().stateDir()).hasToString("/tmp/it's");
        assertThat(config.listeners())
                .extracting(listener ->
                        listener.protocol() + " " + listener.binds().get(0).getPort() + " " + listener.pools())
                .containsExactly("HTTPS 443 [backends]", "HTTP 80 []");
        assertThat(config.listeners().get(0).tls().managed().names()).containsExactly("example.com", "www.example.com");
        assertThat(err).hasToString("");
    }

    @Test
    void proxiesPort80InPlaceOfRedirectingItIfAskedTo() {
        Config config = printed("--from https://example.com:8443 --from 80 --to 3000 --email a@b.c --accept-terms");
        assertThat(config.listeners())
                .extracting(listener -> listener.binds().get(0).getPort() + " " + listener.pools())
                .containsExactly("80 [backends]", "8443 [backends]");
    }

    @Test
    void givesUdpBackendsNoTcpHealthCheck() {
        Config config = printed("--from 5353 --to udp://127.0.0.1:53 --protocol UDP");
        assertThat(config.listeners().get(0).protocol()).isEqualTo(Protocol.UDP);
        assertThat(out.toString()).doesNotContain("health-check");
    }

    @Test
    void printsTheLogFlagsAsKeys() {
        assertThat(printed("--from 8080 --to 3000 --log-level WARNING --log-format json")
                        .log())
                .isEqualTo(new LogConfig(LogConfig.Level.WARN, LogConfig.Format.JSON));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --to 3000                                       | '--from=ADDRESS'
            --from 8080                                     | '--to=ADDRESS'
            --from 99999 --to 3000                          | --from: port out of range
            --from example.com:80 --to 3000                 | --from: host name
            --from https://localhost --to 3000              | --from: https:// needs a certificate
            --from https://a.b --to 3000 --email a@b.c      | --accept-terms once you have read
            --from 8080 --to 3000 --accept-terms            | --from: no address needs a certificate
            --from https://a.b/c --to 3000                  | --from: not a site
            --from https://a.b --to 3000 --protocol tcp     | --from: https:// with --protocol tcp
            --from https://a.b --to 1 --accept-terms --email a          | --email:
            --from https://a.b --to 1 --accept-terms --email ${A}@b     | --email: not plain text
            --from https://1.2.3.4 --to 1 --accept-terms --email a@b.c  | --from: an address
            --from https://*.a.b --to 1 --accept-terms --email a@b.c    | --from: the wildcard *.a.b needs DNS-01
            --from udp://:53 --to 3000                      | --from: udp:// with --protocol http
            --from 8080 --to app                            | --to:
            --from 8080 --to 8080                           | --to: 127.0.0.1:8080 is this proxy
            --from 8080 --to a:1,b:2                        | repeat --to
            --from 8080 --to ${HOME}:80                     | --to: not an address
            --from 8080 --to http://me:hunter2@app          | --to: not an address
            --from 8080 --to http://app/api                 | --to: path or query
            --from 8080 --to 3000 --to :3000                | --to: duplicate endpoint
            --from 8080 --to https://a --to b:80            | --to: only some backends
            --from 8080 --to https://a --protocol tcp       | --to: https:// with --protocol tcp
            --from 8080 --to 3000 --protocol quic           | --protocol: unknown value "quic"
            --from 8080 --to 3000 --log-level loud          | '--log-level': unknown value "loud"
            --from 8080 --to 3000 --log-format xml          | '--log-format': unknown value "xml"
            """, quoteCharacter = '`')
    void namesTheFlagThatIsWrong(String flags, String message) {
        assertThat(print(flags)).isEqualTo(2);
        assertThat(out).hasToString("");
        assertThat(err.toString().lines().findFirst().orElseThrow())
                .contains(message)
                .doesNotContain("hunter2", "on line");
    }

    @Test
    void noAddressChangesTheStructureOfTheFile() {
        List<String> pieces = List.of(
                "a", "b", ":80", ":80", "\"", "'", "\\", "\n", " ", "#", "${X:-a}", "[", "]", "*", "&", "\u2028",
                "http://");
        SplittableRandom random = new SplittableRandom(21);
        int accepted = 0;
        for (int round = 0; round < 1000; round++) {
            StringBuilder address = new StringBuilder();
            random.ints(random.nextInt(1, 4), 0, pieces.size()).forEach(i -> address.append(pieces.get(i)));
            try {
                ProxyConfigText text = new ProxyConfigText(
                        Protocol.HTTP, List.of("80"), List.of("x" + address), new AcmeOptions(), null, null);
                assertThat(text.read().text().withoutSecrets().get("pools").toString())
                        .as("seed 21, round %d", round)
                        .isEqualTo("[{name=backends, health-check={type=tcp}, endpoints=[x" + address + "]}]");
                accepted++;
            } catch (CommandFailure rejected) {
                assertThat(rejected).as("seed 21, round %d", round).hasMessageStartingWith("--to: ");
            }
        }
        assertThat(accepted).isPositive();
    }

    private Config printed(String flags) {
        assertThat(print(flags)).as(err::toString).isZero();
        return ((ConfigReader.Valid) ConfigReader.read("printed.yaml", out.toString())).config();
    }

    private int print(String flags) {
        return Commands.execute(
                new PrintWriter(out, true), new PrintWriter(err, true), ("proxy --print " + flags).split(" ", -1));
    }
}
