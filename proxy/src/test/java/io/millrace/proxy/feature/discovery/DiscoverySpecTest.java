package io.millrace.proxy.feature.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import java.net.URI;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiscoverySpecTest {
    private static ConfigReader.Result read(String pool) {
        return ConfigReader.read(
                "t.yaml",
                "listeners: { name: l, bind: 80, protocol: http, pool: p }\npools: [ { name: p, " + pool + " } ]");
    }

    private static SourceConfig source(String discovery) {
        return ((ConfigReader.Valid) read("discovery: " + discovery))
                .config()
                .find(DiscoveryConfig.class)
                .pools()
                .get("p")
                .source();
    }

    @Test
    void eachSourceHasAShortForm() {
        assertThat(Stream.of(
                                "{ srv: _a._tcp.b.test }",
                                "{ consul: pay }",
                                "{ kubernetes: { service: shop, namespace: prod, port: 8080 } }")
                        .map(text -> source(text).describe()))
                .containsExactly("srv _a._tcp.b.test", "consul pay", "kubernetes prod/shop:8080");
    }

    @Test
    void theServiceAccountsTokenGoesToNoOtherServer() {
        assertThat(((SourceConfig.OfKubernetes) source("{ kubernetes: { service: a, server: 'https://k.test' } }"))
                        .server())
                .isEqualTo(new RegistryServer(URI.create("https://k.test"), null, null));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
discovery: {} | no source
discovery: { srv: a.test, consul: a } | several sources
discovery: { kubernetes: { service: ../a } } | not valid
discovery: { kubernetes: { service: a, port: 70000 } } | 1..65535
discovery: { consul: { service: a, server: 'http://c/?token=x' } } | token-file
zones: [ { name: a } ] | missing key "endpoints"
""")
    void refuses(String pool, String problem) {
        assertThat(((ConfigReader.Invalid) read(pool)).problems())
                .singleElement()
                .asString()
                .contains(problem);
    }

    @Test
    void aBrokenSourceIsOnlyAWarning() {
        assertThat(((ConfigReader.Valid) read("discovery: { file: missing.yaml }")).warnings())
                .singleElement()
                .asString()
                .contains("no such file");
        assertThat(((ConfigReader.Valid) read(
                                "discovery: { consul: { service: a, server: 'http://c.test', token-file: missing } }"))
                        .warnings()
                        .toString())
                .contains("unencrypted", "no such file");
    }

    @Test
    void listedZonesSetRolesAndStatesAndListedEndpointsWin() {
        Config config = ((ConfigReader.Valid) read("""
discovery: { consul: a }, zones: [ { name: b, role: backup, state: draining }, { name: c, capacity: 5 },
{ name: fixed, tier: 3, endpoints: 10.0.0.9:80 } ]""")).config();
        List<Instance> found = Stream.of("a 1", "b 2", "c 3", "a 9")
                .map(text -> text.split(" "))
                .map(words -> Instance.of(Instance.address("10.0.0." + words[1], 80), 1, words[0], Instance.State.READY)
                        .withTier(words[0].equals("c") ? 2 : 0))
                .toList();
        DiscoveryConfig.PoolDiscovery settings =
                config.find(DiscoveryConfig.class).pools().get("p");
        PoolConfig pool = new FilledPool(config.pools().get(0), settings.zones(), settings.via()).with(found);
        assertThat(pool.zones())
                .map(zone -> zone.name() + " " + zone.tier() + " "
                        + zone.endpoints().stream().map(EndpointConfig::state).toList())
                .containsExactly("b 1 [DRAINING]", "c 2 [READY]", "fixed 3 [READY]", "a 0 [READY]");
    }

    @Test
    void warnsOfMorePoolsThanOneConsulAgentAccepts() {
        String hundred = IntStream.range(0, 100)
                .mapToObj(i -> " }, { name: p" + i + ", discovery: { consul: a }")
                .collect(Collectors.joining());

        assertThat(((ConfigReader.Valid) read("discovery: { consul: a }" + hundred))
                        .warnings()
                        .toString())
                .containsOnlyOnce("http_max_conns_per_client above 202");
        assertThat(((ConfigReader.Valid)
                                read("discovery: { consul: { service: a, server: 'http://c.test' } }" + hundred))
                        .warnings()
                        .toString())
                .doesNotContain("Consul");
    }
}
