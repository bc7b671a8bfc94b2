package io.millrace.proxy.config.value;

import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.feature.gtm.GtmConfig;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NamedNetworksTest {
    private static final String NETWORKS = """
            networks:
              office: [ 10.1.0.0/16, "2001:db8::/32" ]
              cafe: 10.2.0.1
              eu: [ office, cafe ]
            """;
    private static final String LISTENER = "listeners: [ { name: l, bind: 80, protocol: http, pool: p, %s } ]\n";
    private static final String POOL = "pools: [ { name: p, endpoints: 10.0.0.1:80 } ]\n";

    private static ConfigReader.Valid valid(String text) {
        ConfigReader.Result result = ConfigReader.read("t.yaml", text);
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return (ConfigReader.Valid) result;
    }

    private static List<String> problems(String text) {
        return ((ConfigReader.Invalid) ConfigReader.read("t.yaml", text))
                .problems().stream().map(ConfigProblem::toString).toList();
    }

    private static List<String> warnings(String zones) {
        return valid(NETWORKS + LISTENER.formatted("max-connections: 9") + "pools:\n- name: p\n  zones:\n" + zones)
                .warnings()
                .stream()
                .map(ConfigProblem::toString)
                .toList();
    }

    @Test
    void aNameMeansItsBlocksWhereverBlocksAreListed() {
        String keys = """
                listeners:
                  - name: l
                    bind: 80
                    protocol: http
                    access: { allow: [ %1$s ] }
                    proxy-protocol: { from: [ %1$s ] }
                    forwarded: { trusted-proxies: [ %1$s ] }
                    routes: [ { pool: p, access: { deny: [ %1$s ] } } ]
                """ + POOL;
        ConfigReader.Valid named = valid(keys.formatted("office, eu") + NETWORKS);
        ConfigReader.Valid written = valid(keys.formatted("10.1.0.0/16, '2001:db8::/32', 10.2.0.1"));
        assertThat(named.config().listeners()).isEqualTo(written.config().listeners());
        assertThat(named.text().withoutSecrets()).containsKey("networks");
    }

    @Test
    void aDnsPolicyTakesTheNameOfItsNetwork() {
        GtmConfig gtm = valid("""
                gtm:
                  domains: [ { name: gtm.example, name-servers: [ ns.example.com ] } ]
                  rate-limit: { exempt: office }
                  address-pools: [ { name: a, addresses: [ 192.0.2.1 ] } ]
                  services:
                    - name: www.gtm.example
                      policies: [ { from: [ eu, 10.9.0.0/16 ], default: a }, { from: anyone, default: a } ]
                """ + NETWORKS).config().find(GtmConfig.class);
        List<AccessPolicy> policies = gtm.traffic().services().get(0).policies();
        assertThat(policies).extracting(AccessPolicy::name).containsExactly("eu", "anyone");
        assertThat(policies.get(0).sources()).hasSize(4);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "access: { allow: ofice } | 1:77: listeners[0].access.allow: unknown network \"ofice\" (expected: office, cafe, eu; did you mean \"office\"?)",
                "access: { allow: eu, deny: cafe } | duplicate block \"10.2.0.1/32\"",
                "access: { allow: [ 10.0.0.1, 10.0.0.1 ] } | duplicate block",
                "bandwidth-group: public | unknown bandwidth group \"public\""
            })
    void refusesABadReference(String keys, String message) {
        assertThat(problems(LISTENER.formatted(keys) + POOL + NETWORKS))
                .singleElement()
                .asString()
                .contains(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{ a: a } | a network that is defined above this one",
                "{ a: 10.0.0.1, a: 10.0.0.2 } | duplicate network",
                "{ a: [] } | empty list",
                "{ a: 10.0.0.1/8 } | no bit set behind the prefix",
                "{ Anyone: 10.0.0.1 } | reserved name",
                "{ 10.0.0.1: 10.0.0.2 } | the name of a network",
                "[ a ] | wrong type, a list"
            })
    void refusesABadDefinition(String networks, String message) {
        assertThat(problems(LISTENER.formatted("max-connections: 9") + POOL + "networks: " + networks))
                .singleElement()
                .asString()
                .startsWith("t.yaml:3:")
                .contains(message);
    }

    @Test
    void theSchemaAcceptsNamesAndBandwidthGroups() {
        String text = NETWORKS
                + LISTENER.formatted("access: { allow: [ office, 10.0.0.1 ], deny: cafe }, bandwidth-group: g")
                + "pools: [ { name: p, zones: [ { name: a, network: eu, endpoints: [ '10.1.0.1:80' ] } ] } ]\n"
                + "bandwidth-groups: [ { name: g, rate: 1.5 Gbit/s } ]\n";
        assertThat(valid(text).warnings()).isEmpty();
        assertThat(SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
                        .getSchema(ConfigSchema.json(ConfigSpec.ROOT))
                        .validate(text, InputFormat.YAML))
                .isEmpty();
    }

    @Test
    void warnsOfAnEndpointOutsideItsZoneAndOfOverlaps() {
        assertThat(warnings("""
                  - { name: a, network: office, endpoints: [ 10.1.255.255:80, 10.2.0.0:80, "[2001:db8::1]:80", db.example:80 ] }
                  - { name: b, network: [ 10.1.4.0/24, 10.3.0.0/24 ], endpoints: 10.3.0.1:80 }
                """))
                .satisfiesExactly(
                        outside -> assertThat(outside)
                                .contains("t.yaml:9:", "endpoint 10.2.0.0:80 is outside the network of zone a"),
                        overlap -> assertThat(overlap)
                                .contains("10.1.4.0/24 of zone b overlaps 10.1.0.0/16 (office) of zone a on line 9"));
    }

    @Test
    void warnsOfASubnetThatIsNearlyFull() {
        String zone =
                "  - { name: a, network: [ 10.0.0.0/29, cafe ], endpoints: [ 10.2.0.1:80, 10.0.0.1:80, 10.0.0.2:80,"
                        + " 10.0.0.3:80, 10.0.0.4:80, %s ] }";
        assertThat(warnings(zone.formatted("10.0.0.4:81"))).isEmpty();
        assertThat(warnings(zone.formatted("10.0.0.5:80")))
                .singleElement()
                .asString()
                .contains("subnet 10.0.0.0/29 of zone a is nearly full: endpoints use 5 of its 6 host addresses");
    }
}
