package io.millrace.proxy.config;

import static io.millrace.proxy.config.ConfigReaderTest.invalid;
import static io.millrace.proxy.config.ConfigReaderTest.valid;
import static io.millrace.proxy.config.Samples.file;
import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.millrace.proxy.config.Samples.Place;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.spec.ConfigSpec;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.schema.CoreSchema;
import tools.jackson.databind.ObjectMapper;

/** Files as people write them give the same configuration as the clean form, or an error with the fix. */
final class SpellingsTest {
    private static final Schema SCHEMA = SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
            .getSchema(ConfigSchema.json(ConfigSpec.ROOT));

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', textBlock = """
            LISTENER | protocol: HTTP                            | protocol: http
            LISTENER | protocol: TLS_Passthrough                 | protocol: tls-passthrough
            LISTENER | forwarded: { for: yes, host: No }         | forwarded: { for: true, host: false }
            LISTENER | forwarded: { for: off, host: "false" }    | forwarded: { for: false, host: false }
            LISTENER | forwarded: { for: 0, host: FALSE }        | forwarded: { for: false, host: false }
            LISTENER | http2: { enabled: true }                  | http2: { enabled: on }
            LISTENER | access-log: false                         | access-log: off
            LISTENER | access-log: { to: "syslog+udp://logs" }   | access-log: { to: "syslog+udp://logs:514" }
            LISTENER | timeouts: { request: OFF }                | timeouts: { request: off }
            LISTENER | timeouts: { client-idle: 1m30s }          | timeouts: { client-idle: 90s }
            LISTENER | timeouts: { client-idle: 90 s }           | timeouts: { client-idle: 90s }
            LISTENER | timeouts: { client-idle: 1h 30min }       | timeouts: { client-idle: 90m }
            LISTENER | timeouts: { client-idle: 1.5s }           | timeouts: { client-idle: 1500ms }
            LISTENER | timeouts: { client-idle: 2 Minutes }      | timeouts: { client-idle: 2m }
            LISTENER | timeouts: { tunnel-drain: 0 }             | timeouts: { tunnel-drain: 0s }
            LISTENER | timeouts:                                 | timeouts: {}
            LISTENER | limits: ~                                 | limits: {}
            LISTENER | limits: { head: 64k, buffer: 10MB }       | limits: { head: 65536, buffer: 10MiB }
            LISTENER | limits: { head: 32 KiB, buffer: 1.5Mi }   | limits: { head: 32KiB, buffer: 1536KiB }
            LISTENER | limits: { min-body-rate: 1g, head: 1M }   | limits: { min-body-rate: 1GiB, head: 1MiB }
            LISTENER | limits: { min-body-rate: "600" }          | limits: { min-body-rate: 600 }
            LISTENER | max-connections: 10_000                   | max-connections: 10000
            LISTENER | name: 2024                                | name: "2024"
            LISTENER | bind: ":80"                               | bind: 0.0.0.0:80
            LISTENER | bind: "*:80"                              | bind: 0.0.0.0:80
            LISTENER | bind: 80                                  | bind: 0.0.0.0:80
            LISTENER | bind: ":::80"                             | bind: "[::]:80"
            LISTENER | bind: 9000 - 9010                         | bind: 0.0.0.0:9000-9010
            LISTENER | bind: LocalHost:80                        | bind: 127.0.0.1:80
            LISTENER | access: { allow: 10.0.0.0/8 }             | access: { allow: [ 10.0.0.0/8 ] }
            LISTENER | access: { allow: "::1", deny: [] }        | access: { allow: [ "::1" ] }
            POOL     | health-check: { type: http, fields: }     | health-check: { type: http }
            ROOT     | cluster: { bind: localhost:1, peers: [] } | cluster: { bind: localhost:1 }
            POOL     | endpoints: 10.0.0.2:80                    | endpoints: [ 10.0.0.2:80 ]
            POOL     | endpoints: { address: a:80, weight: "2" } | endpoints: [ { address: a:80, weight: 2 } ]
            POOL     | endpoints: [ "http://10.0.0.2:80/" ]      | endpoints: [ 10.0.0.2:80 ]
            POOL     | endpoints: [ "HTTP://Web.Example" ]       | endpoints: [ web.example:80 ]
            POOL     | endpoints: [ "http://[::1]" ]             | endpoints: [ "[::1]:80" ]
            POOL     | endpoints: [ "tcp://db:5432" ]            | endpoints: [ db:5432 ]
            POOL     | endpoints: [ "https://a" ]; tls: on       | endpoints: [ a:443 ]; tls: {}
            POOL     | balance: roundrobin                       | balance: round-robin
            POOL     | balance: ROUND_ROBIN                      | balance: round-robin
            POOL     | balance: leastconn                        | balance: least-connections
            POOL     | balance: least_conn                       | balance: least-connections
            POOL     | upstream-protocol: HTTP/2                 | upstream-protocol: h2
            POOL     | ejection: { max-percent: 20% }            | ejection: { max-percent: 20 }
            POOL     | failover: { overprovisioning: no }        | failover: { overprovisioning: off }
            POOL     | failover: { ramp-step: 20 % }             | failover: { ramp-step: 20% }
            POOL     | health-check: { type: HTTP, method: head }        | health-check: { type: http, method: HEAD }
            POOL     | health-check: { type: http, expect-status: 2xx }  | health-check: { type: http, expect-status: 200-299 }
            POOL     | health-check: { type: http, fields: { X-A: 1.0 } } | health-check: { type: http, fields: { X-A: "1.0" } }
            POOL     | affinity: { cookie: { name: a, domain: .b.c } }   | affinity: { cookie: { name: a, domain: b.c } }
            ROOT     | dns: { servers: 10.0.0.53 }               | dns: { servers: [ 10.0.0.53:53 ] }
            ROOT     | dns: { servers: [ "2001:db8::53" ] }      | dns: { servers: [ "[2001:db8::53]:53" ] }
            ROOT     | dns: { servers: [ "[::1]" ] }             | dns: { servers: [ "[::1]:53" ] }
            POOL     | health-check: off; affinity: none         | name: p
            ROOT     | admin: false                              | node: {}
            LISTENER | proxy-protocol: off                       | name: l
            ROOT     | alarms:                                   | alarms: []
            """)
    void meanTheSameAsTheCleanForm(Place place, String written, String clean) {
        assertSame(place, written, clean);
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', textBlock = """
            POOL     | timeouts: { connect: 60s }        | timeouts: { connect: 60s, connect-budget: 60s }
            POOL     | timeouts: { connect: 8s }         | timeouts: { connect: 8s, connect-budget: 10s }
            POOL     | timeouts: { connect-budget: 1s }  | timeouts: { connect: 1s, connect-budget: 1s }
            POOL     | connect-retry: { window: 30s }    | connect-retry: { window: 30s }; timeouts: { connect-budget: 30s }
            POOL     | connect-retry: { window: 30s }; timeouts: { connect: 1s } | connect-retry: { window: 30s }; timeouts: { connect: 1s, connect-budget: 30s }
            POOL     | ejection: { base-time: 10m }      | ejection: { base-time: 10m, longest-time: 10m }
            POOL     | ejection: { longest-time: 10s }   | ejection: { base-time: 10s, longest-time: 10s }
            POOL     | hash: { on: path }                | hash: { on: path }; balance: maglev
            POOL     | health-check: { type: tcp, fast-interval: 20s }   | health-check: { type: tcp, fast-interval: 20s, interval: 20s, longest-interval: 20s }
            POOL     | health-check: { type: tcp, longest-interval: 100ms } | health-check: { type: tcp, fast-interval: 100ms, interval: 100ms, longest-interval: 100ms }
            POOL     | health-check: { type: grpc, server-name: a }      | health-check: { type: grpc, server-name: a, tls: true }
            POOL     | affinity: { table: { on: source, lifetime: 5m } } | affinity: { table: { on: source, lifetime: 5m, idle: 5m } }
            POOL     | affinity: { cookie: { name: a, same-site: None } } | affinity: { cookie: { name: a, same-site: none, secure: always } }
            LISTENER | limits: { target: 128k }          | limits: { target: 128k, head: 176k }
            LISTENER | limits: { target: 1m }            | limits: { target: 1m, head: 1m }
            LISTENER | limits: { target: 64k }           | limits: { target: 64k, head: 64k }
            LISTENER | protocol: udp; udp: { max-flows-per-source: 20000 } | protocol: udp; udp: { max-flows-per-source: 20000, max-flows: 20000 }
            ROOT     | dns: { min-ttl: 10m }             | dns: { min-ttl: 10m, max-ttl: 10m }
            """)
    void letADefaultFollowTheValueItDependsOn(Place place, String written, String clean) {
        assertSame(place, written, clean);
    }

    @Test
    void makeAZoneWithATierABackup() {
        String file = """
                listeners: { name: l, bind: 80, protocol: tcp, pool: p }
                pools: { name: p, zones: [ { name: a, endpoints: a:1 }, { name: b, endpoints: b:1, %s } ] }
                """;

        assertThat(valid(file.formatted("tier: 2"))).isEqualTo(valid(file.formatted("tier: 2, role: backup")));
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            POOL     | timeouts: { connect: 30 }           | 30s for seconds or 30ms for milliseconds
            POOL     | timeouts: { connect: 1M }           | m for minutes
            POOL     | timeouts: { connect: 1m30 }         | not a duration
            POOL     | timeouts: { connect: 30s1m }        | not a duration
            POOL     | timeouts: { connect: 1.5ms }        | fraction of a millisecond
            POOL     | endpoints: [ "https://a" ]          | tls: {} in the pool
            POOL     | endpoints: [ "https://a" ]; tls: off | tls: {} in the pool
            POOL     | endpoints: [ "http://a" ]; tls: {}  | http:// endpoint in a pool with tls
            POOL     | endpoints: [ "http://a/app" ]       | path or query in an endpoint URL
            POOL     | endpoints: [ "grpcs://a:1" ]        | unknown scheme
            POOL     | endpoints: a:80, b:80               | a list of addresses
            POOL     | endpoints: [ ":80" ]                | host name with a port
            POOL     | tls:                                | {} for the defaults
            POOL     | proxy-protocol: true                | off, v1, v2
            POOL     | health-check: { type: command, command: /bin/true -x } | each argument as one item
            LISTENER | bind:80                             | a key needs a space after its colon
            LISTENER | bind: ":9000:9010"                  | such as :10000-10100
            LISTENER | bind: 10.0.0.1:9000..9010           | such as :10000-10100
            LISTENER | bind: 80, 443                       | several values need brackets
            POOL     | close-on: down, maintenance         | several values need brackets
            POOL     | close-on: none                      | write [], or leave the key out
            POOL     | failover: { ramp-step: 2.5% }       | decimals in "2.5%"
            LISTENER | limits: { head: 65536,5 }           | a comma ends a value
            LISTENER | access: { deny: blocked.txt }       | write deny-file
            LISTENER | routes: { match: { path-regex: [.]a } } | an expression with [ ] needs quotes
            LISTENER | max-connections: 010                | without leading zeros
            LISTENER | limits: { head: 1.500 }             | fraction of a byte
            LISTENER | bind: *:80                          | starts with * needs quotes
            LISTENER | bind: [ 127.0.0.1:${PORT} ]         | a variable inside [ ] or { } needs quotes
            ROOT     | dns: { servers: "fd00::1:53" }      | "[fd00::1]:53" if it ends in a port
            ROOT     | admin: { bind: 9900 }               | token-file
            """)
    void areRefusedWithTheFixWhereAmbiguous(Place place, String written, String fix) {
        assertThat(invalid(file(place, written))).singleElement().asString().contains(fix);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void includeEncodingsAndLineEndsOfWindows(String charset) {
        String clean = file(Place.ROOT, "# café");
        String windows = clean.replace("\n", "\r\n");

        assertThat(read(windows, StandardCharsets.UTF_8)).isEqualTo(valid(clean));
        assertThat(read("\uFEFF" + windows, Charset.forName(charset))).isEqualTo(valid(clean));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ISO-8859-1", "UTF-16LE", "UTF-16BE"})
    void excludeEncodingsThatNoByteOrderMarkAnnounces(String charset) {
        for (String comment : List.of("# café", "# café\n# more")) {
            byte[] bytes = file(Place.ROOT, comment).getBytes(Charset.forName(charset));

            assertThat(ConfigReaderTest.lines(ConfigReader.read("t.yaml", bytes)))
                    .singleElement()
                    .asString()
                    .containsPattern("is not UTF-8 text on line [0-9]+ .*saved as UTF-8");
        }
    }

    @Test
    void withAnInvisibleCharacterThatBreaksTheSyntaxNameOnlyThat() {
        assertThat(invalid("listeners:\n  - name:\u00a0web\n    bind: 80\n"))
                .containsExactly("t.yaml:2:10: no-break space U+00A0 (expected: an ordinary space)");
        assertThat(invalid("listeners:\n  - \"name\":\u202fweb\n    bind: 80\n"))
                .containsExactly("t.yaml:2:12: narrow no-break space U+202F (expected: an ordinary space)");
        assertThat(invalid("listeners:\n  - name:\u200b web\n    bind: 80\n"))
                .containsExactly("t.yaml:2:10: zero width space U+200B (expected: no invisible character)");
        assertThat(invalid("x-a: b\u00a0c\nlisteners: [\n")).anyMatch(problem -> problem.contains("not YAML"));
    }

    @Test
    void withANoBreakSpaceAreRefusedAtThatCharacter() {
        assertThat(invalid(file(Place.LISTENER, "bind:\u00a080")))
                .contains("t.yaml:5:10: no-break space U+00A0 (expected: an ordinary space)");
    }

    @Test
    void includeDocumentMarkers() {
        String clean = file(Place.ROOT, "");

        assertThat(valid("---\n# header\n---\n" + clean + "...\n---\n")).isEqualTo(valid(clean));
    }

    private static void assertSame(Place place, String written, String clean) {
        String file = file(place, written);
        assertThat(valid(file)).isEqualTo(valid(file(place, clean)));

        Object document =
                new Load(LoadSettings.builder().setSchema(new CoreSchema()).build()).loadFromString(file);
        assertThat(SCHEMA.validate(new ObjectMapper().valueToTree(document))).isEmpty();
    }

    private static Config read(String text, Charset charset) {
        ConfigReader.Result result = ConfigReader.read("t.yaml", text.getBytes(charset));
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return ((ConfigReader.Valid) result).config();
    }
}
