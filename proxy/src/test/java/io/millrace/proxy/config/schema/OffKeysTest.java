package io.millrace.proxy.config.schema;

import static io.millrace.proxy.config.ConfigReaderTest.valid;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.Samples;
import io.millrace.proxy.config.Samples.Place;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.config.spec.PolicySpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sets every key of the schema to {@code off}. A key that accepts the word must not ignore it or take it for a name. */
final class OffKeysTest {

    /** The keys that make a section valid, and those that switch on whatever an inner key could inherit. */
    private static final Map<String, String> BASE = Map.ofEntries(
            entry(
                    "",
                    "admin: {}, node: { state-dir: state }, listeners: { name: l, bind: 80, protocol: http, pool: p }, pools: { name: p, endpoints: a:1 }"),
            entry("listeners", """
                    name: l, bind: 80, protocol: https, tls: { certificates: { certificate: a.pem } }, routes: { pool: p }, max-body: 1k, \
                    rate-limit: { rate: 1/s }, concurrency-limit: { max: 1 }, auth: { forward: { pool: p } }, compression: on, cache: on, buffering: on, \
                    request-headers: { remove: A }, response-headers: { remove: A }"""),
            entry("listeners.tls", "certificates: { certificate: a.pem }"),
            entry("listeners.tls.client-auth", "mode: optional, ca: ca.pem"),
            entry("listeners.access-log", "to: a.log"),
            entry("listeners.auth", "forward: { pool: p }"),
            entry("listeners.routes", "pool: p"),
            entry("listeners.routes.auth", "forward: { pool: p }"),
            entry("listeners.auth.forward", "pool: p"),
            entry("listeners.routes.auth.forward", "pool: p"),
            entry("listeners.cors", "origins: https://a.test"),
            entry("listeners.routes.cors", "origins: https://a.test"),
            entry("listeners.rewrite", "host: a"),
            entry("listeners.routes.rewrite", "host: a"),
            entry("listeners.response-cookies", "same-site: lax"),
            entry("listeners.routes.response-cookies", "same-site: lax"),
            entry("listeners.internal-redirect", "prefix: /, root: ."),
            entry("listeners.routes.internal-redirect", "prefix: /, root: ."),
            entry("listeners.response-rate", "rate: 1Mbit"),
            entry("listeners.routes.response-rate", "rate: 1Mbit"),
            entry("listeners.static", "root: ."),
            entry("listeners.routes.static", "root: ."),
            entry("listeners.fastcgi", "root: ."),
            entry("listeners.routes.fastcgi", "root: ."),
            entry("listeners.fastcgi.root", "directory: ."),
            entry("listeners.routes.fastcgi.root", "directory: ."),
            entry("acme", "email: a@b.test, accept-terms: true"),
            entry("links", "name: k, source: 10.0.0.1"),
            entry("pools", "name: p, endpoints: a:1, tls: on, proxy-protocol: v2"),
            entry("kubernetes", "publish-service: a/b"),
            entry("kubernetes.listener-defaults.access-log", "to: a.log"),
            entry("pools.hash", "on: source"),
            entry("pools.affinity", "cookie: c"),
            entry("pools.affinity.cookie", "name: c"),
            entry("pools.health-check", "type: grpc"),
            entry("gtm", """
                    domains: { name: a.test, name-servers: ns.b.test }, address-pools: [ { name: a, addresses: 192.0.2.1 } ]"""),
            entry("gtm.address-pools", "name: a, addresses: 192.0.2.1"),
            entry("gtm.query-log", "to: q.log"),
            entry("cluster", "bind: 127.0.0.1:7000"),
            entry("ha", "addresses: 192.0.2.10"),
            entry("ha.vrrp", "interface: eth0, router-id: 1"),
            entry("ha.bgp", "local-as: 1, neighbors: { address: 192.0.2.1, as: 2 }"));

    /** Optional keys with free text, or with the name of something that must exist. For them, off is an ordinary value. */
    private static final Set<String> TEXT = Set.of(
            "address-interface",
            "backup",
            "bandwidth-group",
            "body",
            "certificates",
            "claim",
            "class",
            "command",
            "datacenter",
            "else",
            "endpoints",
            "expect",
            "expect-body",
            "expect-body-regex",
            "expect-prefix",
            "expect-regex",
            "expose-headers",
            "group",
            "header",
            "headers",
            "host-regex",
            "if-header",
            "include",
            "method",
            "methods",
            "name",
            "namespace",
            "networks",
            "path-regex",
            "plugins",
            "path-suffix",
            "pool",
            "pools",
            "remove-regex",
            "sync-group",
            "text",
            "port",
            "query",
            "regex",
            "scopes",
            "send",
            "service",
            "services",
            "sign-in-parameter",
            "tag",
            "track",
            "user",
            "via",
            "zone-key");

    /** The keys that read {@code off} without an error or a warning, by their paths. */
    private static final Map<String, Key<?>> ACCEPTING = accepting(ConfigSpec.ROOT, "", new LinkedHashMap<>());

    private static Map<String, Key<?>> accepting(Section section, String path, Map<String, Key<?>> found) {
        for (Key<?> key : section.keys()) {
            Reading reading = new Reading("t.yaml", Map.of());
            new Section(List.of(key))
                    .read(YamlTree.parseOrNull(key.name() + ": off", ConfigSpec.ROOT, reading), path, reading);
            String inside = path.isEmpty() ? key.name() : path + "." + key.name();
            if (reading.clean() && reading.warnings().isEmpty()) {
                found.put(inside, key);
            }
            if (key.type().section() != null) {
                accepting(key.type().section(), inside, found);
            }
        }
        return found;
    }

    private static boolean isSwitch(String path, Key<?> key) {
        return key.mayBeOff() || listsOff(key.type().schema()) || path.endsWith("fastcgi.index");
    }

    private static boolean listsOff(Object schema) {
        return schema instanceof Map<?, ?> map
                && ((map.get("enum") instanceof List<?> words && (words.contains("off") || words.contains(false)))
                        || (map.get("anyOf") instanceof List<?> forms
                                && forms.stream().anyMatch(OffKeysTest::listsOff)));
    }

    private static String parent(String path) {
        return path.substring(0, Math.max(0, path.lastIndexOf('.')));
    }

    /** A file whose section at {@code path} has these keys, beside and in place of those of {@link #BASE}. */
    private static String file(String path, String keys) {
        String base = BASE.getOrDefault(path, "");
        if (keys.startsWith("static: {")) {
            // It takes the place of the pool.
            base = base.equals("pool: p") ? "" : base.replace("routes: { pool: p }, ", "");
        } else if (keys.startsWith("rewrite: {") || keys.startsWith("fastcgi: {")) {
            base = base.replace("routes: { pool: p }", "pool: p");
        }
        if (keys.contains("fastcgi: {")) {
            // The pool then takes no HTTP requests.
            base = base.replace("auth: { forward: { pool: p } }, ", "");
        }
        String section = "{ <<: { " + base + " }, " + keys + " }";
        if (path.endsWith("error-pages")) {
            section = "{ 503: { file: pom.xml, " + keys + " } }";
        }
        return path.isEmpty()
                ? section
                : file(parent(path), path.substring(path.lastIndexOf('.') + 1) + ": " + section);
    }

    /** Whether the feature is on unless the key is set: by default, in the base of its section, or in the listener. */
    private static boolean isOn(String path, Key<?> key) {
        boolean byDefault =
                !String.valueOf(key.defaultText()).matches("off.*|false|none|no limit|none: always healthy");
        boolean inherited = parent(path).equals("listeners.routes")
                && ListenerSpec.SECTION.keys().stream()
                        .anyMatch(outer -> outer.name().equals(key.name()))
                && !PolicySpec.actionKeys().contains(key)
                && !key.name().equals("rewrite");
        return byDefault || inherited || (" " + BASE.get(parent(path))).contains(" " + key.name() + ": ");
    }

    @Test
    void everySwitchChangesTheConfigurationExactlyIfItsFeatureWasOn() {
        List<String> refused = new ArrayList<>();
        ACCEPTING.forEach((path, key) -> {
            // That section is the one of pools, but here it has no TLS or PROXY header to inherit.
            if (!isSwitch(path, key) || parent(path).equals("kubernetes.pool-defaults.health-check")) {
                return;
            }
            // It needs a pool with an agent; see AgentCheckIT.
            if (path.endsWith("endpoints.agent")) {
                return;
            }
            String beside = key.name().equals("drain-on-404") ? "type: http, " : "";
            Config without = valid(file(parent(path), beside));
            if (ConfigReader.read("t.yaml", file(parent(path), beside + key.name() + ": off"))
                    instanceof ConfigReader.Valid off) {
                assertThat(!off.config().equals(without))
                        .as("%s: off changes the configuration", path)
                        .isEqualTo(isOn(path, key));
            } else {
                refused.add(path);
            }
        });

        assertThat(refused)
                .as("switches that the rest of their base needs")
                .containsExactlyInAnyOrder(
                        "acme.accept-terms",
                        "listeners.tls",
                        "listeners.auth.forward",
                        "listeners.routes.auth.forward");
    }

    @Test
    void everyOtherKeyThatAcceptsTheWordHoldsAFileOrText() {
        Stream<String> unexplained = ACCEPTING.entrySet().stream()
                .filter(each -> !isSwitch(each.getKey(), each.getValue())
                        && !each.getValue().required())
                .filter(each -> !each.getValue().type().expected().matches("a (file path|directory).*"))
                .filter(each -> !TEXT.contains(each.getValue().name())
                        && !(each.getValue().type() instanceof DeferredList))
                .map(Map.Entry::getKey);

        assertThat(unexplained).as("keys to add to LiteralOff or to TEXT").isEmpty();
    }

    @Test
    void affinityOffAlsoStopsTheReplicationOfUdpFlows() {
        String file = """
                cluster: { bind: 127.0.0.1:7000 }
                listeners: { name: l, bind: 53, protocol: udp, pool: p }
                pools: { name: p, endpoints: a:1, %s }
                """;

        assertThat(valid(file.formatted("")).pools().get(0).affinity()).isNotNull();
        assertThat(valid(file.formatted("affinity: off")).pools().get(0).affinity())
                .isNull();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            POOL     | affinity: { cookie: off }
            POOL     | tls: { server-name: off }
            LISTENER | access-log: { to: off }
            ROOT     | dns: { search: off }
            """)
    void aNameThatLooksLikeTheSwitchIsWarnedOfUnlessItIsQuoted(Place place, String keys) {
        assertThat(Samples.warnings(Samples.file(place, keys)))
                .singleElement()
                .asString()
                .contains("read as a name");
        assertThat(Samples.warnings(Samples.file(place, keys.replace("off", "'off'"))))
                .isEmpty();
    }

    @Test
    void aRealSwitchIsNotTakenForAName() {
        assertThat(Samples.warnings(Samples.file(Place.LISTENER, "forwarded: { host: false }")))
                .isEmpty();
    }
}
