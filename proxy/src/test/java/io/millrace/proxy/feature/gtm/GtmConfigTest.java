package io.millrace.proxy.feature.gtm;

import static io.millrace.proxy.config.ConfigReaderTest.invalid;
import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.gtm.model.TrafficConfig;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.ObjectMapper;

final class GtmConfigTest {
    private static final String TWO_REGIONS = """
            gtm:
              bind: ":53"
              ttl: 30s
              answer: all
              geoip: country.mmdb
              domains: [ { name: gtm.example.com, name-servers: [ ns1.example.com, ns2.example.com ] } ]
              address-pools:
                - name: singapore
                  addresses: [ 192.0.2.1, { address: 192.0.2.2, weight: 3 } ]
                  answer: weighted
                  min-available: 1
                  health-check: { type: https, port: 443, host: www.example.com, path: /healthz }
                - { name: hangzhou, addresses: [ 198.51.100.1 ], health-check: { type: tcp, port: 443 } }
              services:
                - name: www.gtm.example.com
                  ttl: 10s
                  policies:
                    - { from: [ country:CN, 203.0.113.0/24 ], default: [ hangzhou ], backup: [ singapore ] }
                    - { default: [ singapore ], backup: [ hangzhou ] }
            """;

    private static final String HEAD = "gtm:\n  domains: [ { name: g.test, name-servers: ns.test } ]\n";

    private static ConfigReader.Valid valid(String yaml) {
        ConfigReader.Result result = ConfigReader.read("t.yaml", yaml);
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return (ConfigReader.Valid) result;
    }

    private static TrafficConfig traffic(String yaml) {
        return valid(yaml).config().find(GtmConfig.class).traffic();
    }

    /** The pool is on line 3, and the policies are on line 4. */
    private static String file(String pool, String policies) {
        return HEAD + "  address-pools: [ { name: cdn, addresses: cdn.test }, { name: east, " + pool + " } ]\n"
                + "  services: [ { name: www.g.test, policies: [ " + policies + " ] } ]\n";
    }

    @Test
    void readsAFileWithoutListenersOrPools() {
        ConfigReader.Valid read = valid(TWO_REGIONS);
        assertThat(read.warnings()).isEmpty();
        assertThat(read.config().listeners()).isEmpty();
        assertThat(read.config().find(GtmConfig.class).binds())
                .containsExactly(new InetSocketAddress(IpLiteral.parseOrNull("0.0.0.0"), 53));
        TrafficConfig traffic = read.config().find(GtmConfig.class).traffic();
        assertThat(traffic.geoFiles()).containsExactly(Path.of("country.mmdb"));
        assertThat(traffic.pools()).extracting(AddressPool::weighted).containsExactly(true, false);
        PoolAddress second = traffic.pools().get(0).addresses().get(1);
        assertThat(second.weight()).isEqualTo(3);
        assertThat(second.check().target().address())
                .isEqualTo(new InetSocketAddress(IpLiteral.parseOrNull("192.0.2.2"), 443));
        assertThat(((Probe.Http) second.check().probe()).trust().serverName()).isEqualTo("www.example.com");
        GtmService service = traffic.services().get(0);
        assertThat(service.ttlSeconds()).isEqualTo(10);
        assertThat(service.policies()).extracting(AccessPolicy::name).containsExactly("country:CN", "anyone");
        assertThat(service.findPolicy("203.0.113.0/24")).isSameAs(service.findPolicy("1"));
    }

    @Test
    void theSchemaAcceptsItAndTheReportHidesSecrets() {
        String yaml = TWO_REGIONS.replace("path: /healthz", "fields: { Authorization: hunter2 }");
        Map<String, Object> shown = valid(yaml).text().withoutSecrets();
        assertThat(shown.toString())
                .contains("country:CN", "weight=3", "Authorization=***")
                .doesNotContain("hunter2");
        assertThat(SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
                        .getSchema(ConfigSchema.json(ConfigSpec.ROOT))
                        .validate(new ObjectMapper().valueToTree(shown).toString(), InputFormat.JSON))
                .isEmpty();
    }

    @Test
    void innerSectionsInheritDefaultsWhereverThoseAreWritten() {
        TrafficConfig traffic = traffic(HEAD + """
                  services:
                    - name: WWW.g.test.
                      policies: [ { from: 2001:db8::/32, default: a, failback: auto }, { from: anyone, default: a, hold-down: 0s } ]
                      hold-down: 5s
                  address-pools: [ { name: a, addresses: [ 2001:DB8:0::1, 192.0.2.1 ], health-check: off } ]
                  ttl: 1m
                  answer: weighted
                  failback: manual
                  min-available: 60%
                """);
        assertThat(traffic.pools().get(0).weighted()).isTrue();
        assertThat(traffic.pools().get(0).requiredAddresses()).isEqualTo(2);
        assertThat(traffic.pools().get(0).addresses().get(0).text()).isEqualTo("2001:db8::1");
        GtmService service = traffic.services().get(0);
        assertThat(service.name() + " " + service.ttlSeconds()).isEqualTo("www.g.test 60");
        assertThat(service.policies())
                .extracting(policy -> policy.name() + " " + policy.holdDown() + " " + policy.manualFailback())
                .containsExactly("2001:db8::/32 PT5S false", "anyone PT0S true");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            addresses: 192.0.2.1, health-check: { type: http }                                   | 192.0.2.1:80
            addresses: lb.test, health-check: { type: https }                                    | lb.test:443
            addresses: lb.test, health-check: { type: tcp, port: 1, address: 192.0.2.9 }         | 192.0.2.9:1
            addresses: { address: 192.0.2.1, check-port: 9901 }, health-check: { type: tcp }     | 192.0.2.1:9901
            """)
    void choosesTheTargetOfACheck(String pool, String target) {
        Check check = traffic(file(pool, "{ default: east }"))
                .pools()
                .get(1)
                .addresses()
                .get(0)
                .check();
        InetSocketAddress address = check.target().address();
        assertThat(address.getHostString() + ":" + address.getPort()).isEqualTo(target);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            addresses: [ 192.0.2.1, lb.test ]                            | 3:94: gtm.address-pools[1].addresses[1]: host name among IP addresses
            addresses: [ 192.0.2.1:80 ]                                  | not valid "192.0.2.1:80" (expected: an IP address or host name without a port
            addresses: [ 192.0.2.300 ]                                   | not valid "192.0.2.300"
            addresses: [ "::1", "0::1" ]                                 | duplicate address "::1"
            addresses: []                                                | empty list
            addresses: 192.0.2.1, min-available: 2                       | min-available 2 can never be met
            addresses: 192.0.2.1, answer: weigthed                       | did you mean "weighted"?
            addresses: 192.0.2.1, health-check: { type: tcp }            | health-check: missing key "port"
            addresses: 192.0.2.1, health-check: { type: tls, path: / }   | path is for http and https checks
            addresses: { address: 192.0.2.1, check-port: 1 }             | check-port has no effect
            addresses: 192.0.2.1 }, { name: east, addresses: 192.0.2.2   | duplicate name "east"
            """)
    void refusesMistakesInAPool(String pool, String problem) {
        assertThat(invalid(file(pool, "{ default: east }")))
                .singleElement()
                .asString()
                .contains(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            { default: esat }                                   | 4:58: gtm.services[0].policies[0].default: unknown address pool "esat" (expected: cdn, east; did you mean "east"?)
            { backup: east }                                    | missing key "default"
            { default: [ east, cdn ] }                          | mix host names and IP addresses
            { default: [ east, east ] }                         | duplicate pool "east"
            { default: [ { pool: esat, weight: 1 } ] }          | unknown address pool "esat"
            { default: [ { weight: 1 } ] }                      | missing key "pool"
            { default: [ { pool: east, weight: 0 } ] }          | all weights are 0
            { default: [ { pool: east, weight: 1001 } ] }       | 0..1000
            { default: east }, { default: cdn }                 | duplicate source "anyone"
            { from: [ 10.0.0.1, 10.0.0.1/32 ], default: east }  | duplicate source "10.0.0.1/32"
            { from: [ anyone, 10.0.0.0/8 ], default: east }     | anyone beside other sources
            { from: 10.0.0.1/8, default: east }                 | (expected: 10.0.0.0/8, no bit set behind the prefix)
            { from: country:cn, default: east }                 | country:CN needs GeoIP data
            { from: asn:AS4134, default: east }                 | asn:4134 needs GeoIP data
            { from: [ country: CN ], default: east }            | with no space after the colon
            { from: country:China, default: east }              | not a country code
            { from: continent:XX, default: east }               | AF, AN, AS, EU, NA, OC, SA
            { from: asn:0, default: east }                      | out of range
            { from: isp:telecom, default: east }                | unknown source "isp:telecom"
            { name: a, default: east }, { name: a, from: 10.0.0.1, default: east } | duplicate policy name "a"
            """)
    void refusesMistakesInAPolicy(String policies, String problem) {
        assertThat(invalid(file("addresses: 192.0.2.1", policies)))
                .singleElement()
                .asString()
                .contains(problem);
    }

    @Test
    void readsWeightsBetweenPools() {
        String yaml = file(
                "addresses: 192.0.2.1 }, { name: west, addresses: 192.0.2.2",
                "{ default: [ { pool: east, weight: 70 }, { pool: west, weight: 30 } ], backup: { pool: cdn } }");
        AccessPolicy policy = traffic(yaml).services().get(0).policies().get(0);
        assertThat(policy.defaultPools()).containsExactly("east", "west");
        assertThat(policy.defaultWeights()).containsExactly(70, 30);
        assertThat(policy.backupPools()).containsExactly("cdn");
        assertThat(policy.backupWeights()).isEmpty();
        assertThat(valid(yaml).warnings()).isEmpty();

        assertThat(invalid(yaml.replace("{ pool: west, weight: 30 }", "west")))
                .singleElement()
                .asString()
                .contains("default[1]: no weight");
        assertThat(valid(yaml.replace("192.0.2.2", "[ 192.0.2.2, \"2001:db8::2\" ]"))
                        .warnings())
                .singleElement()
                .asString()
                .contains("different address families");
    }

    @Test
    void warnsOfPoliciesWithDifferentAddressFamilies() {
        String pools = "addresses: 192.0.2.1 }, { name: dual, addresses: [ 192.0.2.2, \"2001:db8::2\" ]";
        String first = "{ name: office, from: 10.0.0.0/8, default: dual }, ";
        for (String unlike : List.of("default: east", "default: dual, backup: east")) {
            assertThat(valid(file(pools, first + "{ name: rest, " + unlike + " }"))
                            .warnings())
                    .singleElement()
                    .asString()
                    .contains("policies office and rest have different address families");
        }
        assertThat(valid(file(pools, first + "{ default: [ east, dual ], backup: cdn }"))
                        .warnings())
                .isEmpty();
        assertThat(valid(file(pools, "{ default: dual, backup: east }")).warnings())
                .isEmpty();
    }

    @Test
    void refusesServicesThatDoNotFitTheDomains() {
        String yaml = file("addresses: 192.0.2.1", "{ default: east, backup: cdn }");
        assertThat(invalid(yaml.replace("www.g.test", "www.other.test")))
                .singleElement()
                .asString()
                .startsWith("t.yaml:4:23: gtm.services[0].name: ");
        assertThat(invalid(yaml.replace("www.g.test", "g.test")))
                .singleElement()
                .asString()
                .contains("cannot be a CNAME");
    }

    @Test
    void theDnsPortConflictsWithListenersAndListenersNeedPools() {
        String listener = "listeners: [ { name: l, bind: 127.0.0.1:53, protocol: udp, pool: p } ]\n";
        assertThat(invalid(HEAD + listener + "pools: [ { name: p, endpoints: 192.0.2.1:53 } ]"))
                .singleElement()
                .asString()
                .contains("duplicate bind");
        assertThat(invalid(HEAD + "  bind: [ 127.0.0.2, \"::1\", 5353 ]\n" + listener))
                .singleElement()
                .asString()
                .contains("missing key \"pools\"");
    }

    @Test
    void theSectionMayBeOff() {
        assertThat(invalid("gtm: off").toString())
                .contains("missing key \"listeners\"")
                .doesNotContain("gtm");
    }

    @Test
    void warnsOfLikelyMistakes() {
        String yaml = file("addresses: { address: 192.0.2.1, weight: 3 }", "{ from: country:UK, default: east }");
        assertThat(valid(yaml + "  geoip: [ a.mmdb, b.mmdb ]").warnings().toString())
                .contains("weight has no effect", "no policy is for anyone", "country:GB");
    }

    @Test
    void noSwapOfTwoWordsMakesTheReaderThrow() {
        List<String> words = List.of(TWO_REGIONS.split("(?<=[ ,\n])(?=[a-z0-9\"])|(?<=[a-z0-9\"])(?=[ ,\n]|: )", -1));
        SplittableRandom random = new SplittableRandom(1);
        int refused = 0;
        for (int i = 0; i < 400; i++) {
            List<String> changed = new ArrayList<>(words);
            String other = i % 3 == 0
                    ? List.of("[]", "{}", "null").get(random.nextInt(3))
                    : words.get(2 * random.nextInt(words.size() / 2));
            changed.set(2 * random.nextInt(words.size() / 2), other);
            refused += ConfigReader.read("t.yaml", String.join("", changed)) instanceof ConfigReader.Invalid ? 1 : 0;
        }
        assertThat(refused).isBetween(200, 399);
    }

    @Test
    @Tag("config")
    void stopsAliasesThatMultiplyServices() {
        String blocks = IntStream.range(0, 1000)
                .mapToObj(i -> "10." + i / 256 + "." + i % 256 + ".0/24")
                .collect(Collectors.joining(", "));
        String yaml = "x-a: &p [ { default: a, from: [ " + blocks + " ] } ]\n" + HEAD
                + "  address-pools: [ { name: a, addresses: 192.0.2.1 } ]\n  services:\n"
                + IntStream.range(0, 20_000)
                        .mapToObj(i -> "    - { name: s" + i + ".g.test, policies: *p }\n")
                        .collect(Collectors.joining());
        assertThat(invalid(yaml))
                .anyMatch(problem -> problem.contains("too many sources in all services"))
                .anyMatch(problem -> problem.contains("too many values once aliases are followed"));
    }

    @Test
    @Tag("config")
    void stopsAtAWordOfManyMebibytes() {
        assertThat(invalid("gtm: " + "a".repeat(20 << 20)))
                .singleElement()
                .asString()
                .contains("word or line too long");
    }
}
