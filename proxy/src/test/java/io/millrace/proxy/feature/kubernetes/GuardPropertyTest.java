package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.object;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.Manifests.slice;
import static io.millrace.proxy.feature.kubernetes.Tenants.GUARD;
import static io.millrace.proxy.feature.kubernetes.Tenants.certificate;
import static io.millrace.proxy.feature.kubernetes.Tenants.edge;
import static io.millrace.proxy.feature.kubernetes.Tenants.route;
import static io.millrace.proxy.feature.kubernetes.Tenants.secureIngress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.ingress.Ingresses;
import io.millrace.proxy.testing.tls.Certificates;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Guards hold in random clusters. The expected results follow from what each seed has generated, not from the translation.
 * {@code -Dmillrace.test.seeds=N} runs more seeds.
 */
class GuardPropertyTest {
    private static final int SEEDS = Integer.getInteger("millrace.test.seeds", 20);
    private static final long STORE_BYTES = 400_000;
    private static final String HOST = "a.bank.test";
    private static final String[] HOSTS = {HOST, HOST, "*.bank.test", "*.test", ""};
    private static final String[] HOST_GUARDS = {
        "auth-tls-secret=ca", "server-snippet=deny all", "proxy-ssl-secret=ca", "ssl-ciphers=HIGH"
    };
    private static final String[] CLIENT_AUTH = {
        "auth-tls-secret=clients",
        "auth-tls-secret=clients; auth-tls-verify-client=optional_no_ca",
        "auth-tls-secret=clients; auth-tls-verify-client=off",
        "auth-tls-secret=clients; canary=true; canary-weight=100",
        "auth-tls-secret=clients; server-alias=a.bank.test",
        "auth-tls-secret=bank/clients",
        "auth-tls-match-cn=("
    };
    private static final String[] SNIPPETS = {
        "server-snippet=return 302 https://guest.example$request_uri;",
        "server-snippet=allow all;location ^~ /admin { return 200;}",
        "server-snippet=rewrite ^ /admin/users last;",
        "configuration-snippet=rewrite ^ /admin/users last;",
        "satisfy=any; configuration-snippet=allow all;"
    };
    private static final List<String> PATHS = List.of("/admin", "/admin/", "/admin/users", "/adminx", "/", "/api");

    /** The seeds that break each rule. */
    private final Map<String, Set<Integer>> violations = new TreeMap<>();

    private Random random;
    private int seed;

    /** A path, as ingress-nginx reads it. */
    private record Location(String type, String path, boolean guarded, String service) {
        /** The highest wins; negative if it does not match. */
        int score(String request, boolean regex) {
            if (type.equals("Exact")) {
                return request.equals(path) ? 1001 : -1;
            } else if (regex) {
                return request.matches(path + ".*") ? path.length() : -1;
            } else if (type.equals("Prefix") && !path.equals("/")) {
                return request.equals(path) ? 1000 : request.startsWith(path + "/") ? path.length() + 1 : -1;
            }
            return request.startsWith(path) ? path.length() : -1;
        }
    }

    private void forEachSeed(int seeds, Runnable world) {
        for (seed = 0; seed < seeds; seed++) {
            random = new Random(new SplittableRandom(seed).nextLong());
            world.run();
        }
        assertThat(violations).as("seeds by rule").isEmpty();
    }

    private void check(boolean holds, String rule) {
        if (!holds) {
            violations.computeIfAbsent(rule, unused -> new TreeSet<>()).add(seed);
        }
    }

    private String any(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @Test
    void withinANamespaceARequestGetsTheGuardThatItGetsInNginx() {
        forEachSeed(SEEDS, () -> {
            TestCluster cluster = new TestCluster("").apply(Ingresses.CLASS);
            boolean regex = random.nextBoolean();
            List<Location> locations = new ArrayList<>();
            for (int n = 0; n < 5; n++) {
                String type = any("Prefix", "Prefix", "ImplementationSpecific", "ImplementationSpecific", "Exact");
                String path = regex && type.startsWith("Impl")
                        ? any("/?(.*)", "/a.*in", "/.*", "/.*/users", "/admin(/|$)")
                        : any("/admin", "/admin", "/admin/users", "/adm", "/");
                var location = new Location(type, path, random.nextBoolean(), "s" + n);
                locations.add(location);
                cluster.apply(
                        service("s" + n),
                        ingress(
                                "i" + n,
                                HOST,
                                "use-regex=" + regex + "; " + (location.guarded() ? GUARD : ""),
                                type + " " + path + " s" + n));
            }
            Outcomes outcomes = new Outcomes(cluster.translate());
            for (String path : PATHS) {
                // Of equal ones, the oldest stays first.
                String expected = locations.stream()
                        .filter(each -> each.score(path, regex) >= 0)
                        .reduce(BinaryOperator.maxBy(Comparator.<Location>comparingInt(each -> each.score(path, regex))
                                .thenComparing(Location::path)))
                        .map(each -> "shop." + each.service() + (each.guarded() ? " guarded" : ""))
                        .orElse(Outcomes.CLOSED);
                String actual = outcomes.of(HOST, path);
                check(actual.equals(expected), "the path that nginx chooses serves");
                check(
                        actual.endsWith("guarded") || !expected.endsWith("guarded"),
                        "no guard is lost among " + (regex ? "expressions" : "path types"));
            }
            String guard = any(HOST_GUARDS);
            Outcomes after = new Outcomes(cluster.apply(ingress("whole", HOST, guard, "Prefix /other s0"))
                    .translate());
            check(
                    PATHS.stream().allMatch(path -> after.of(HOST, path).equals(Outcomes.CLOSED)),
                    guard + " closes its host");
        });
    }

    @Test
    void noChangeInAnotherNamespaceOpensOrTakesARequest() {
        forEachSeed(SEEDS, () -> {
            TestCluster cluster = Tenants.cluster(STORE_BYTES);
            cluster.apply(Tenants.clientCa("guest"));
            boolean byRoute = random.nextInt(4) == 0;
            String owned = any(HOST, HOST, HOST, "*.bank.test", "*.bank.test", "");
            boolean hasTls = !owned.isEmpty() && (byRoute || random.nextInt(3) > 0);
            // Older than the bank's objects, and edited later.
            cluster.apply(
                    secureIngress("guest/x0", "old.example", "", "/"),
                    route("HTTPRoute", "guest/x0", "old.example", "/"));
            String gateway = byRoute ? "bank" : any("guest", "infra");
            cluster.apply(edge(gateway, byRoute ? any("", owned) : "old.example"))
                    .recordHosts();
            String path = any("/", "/admin");
            String own = byRoute
                    ? route(any("HTTPRoute", "GRPCRoute"), "bank/own", owned, path)
                    : hasTls
                            ? secureIngress("bank/own", owned, GUARD, path)
                            : ingress("bank/own", owned, GUARD, "Prefix " + path + " app");
            cluster.apply(own).recordHosts();
            boolean isBroken = random.nextInt(3) == 0;
            if (isBroken) {
                cluster.apply(breakage(own, byRoute, owned)).recordHosts();
            }
            for (int step = 0; step < 6; step++) {
                // Rules without a host own no name, and routes on one Gateway merge.
                String change = change(
                        byRoute ? "Ingress" : any("Ingress", "HTTPRoute", "GRPCRoute"),
                        owned.isEmpty() ? "" : any(HOSTS));
                if (!byRoute && step % 3 == 0) {
                    cluster.apply(owned.isEmpty() ? edge(gateway, "") : edge(gateway, any(HOSTS), any(HOSTS)));
                }
                switch (random.nextInt(6)) {
                    case 0 -> cluster.delete(change);
                    case 1 -> cluster = cluster.apply(change).restarted(random);
                    default -> cluster.apply(change);
                }
                Translation translation = cluster.translateWithin(STORE_BYTES);
                Outcomes outcomes = new Outcomes(translation);
                String kind = (isBroken ? "a refused " : "a served ") + (byRoute ? "route" : "Ingress");
                for (String request : PATHS.subList(0, path.equals("/") ? PATHS.size() : 3)) {
                    check(
                            outcomes.of(HOST, request)
                                    .equals(isBroken ? Outcomes.CLOSED : byRoute ? "bank.app" : "bank.app guarded"),
                            kind + " keeps its requests");
                }
                check(owned.isEmpty() || outcomes.requestedCas(HOST).isEmpty(), kind + " keeps its handshake");
                List<X509Certificate> offered = outcomes.certificates(HOST);
                check(
                        owned.isEmpty()
                                || (List.of(certificate("bank"), certificate("default"))
                                                .containsAll(offered)
                                        && (isBroken || offered.contains(certificate(hasTls ? "bank" : "default")))),
                        kind + " keeps its certificate");
                if (random.nextBoolean()) {
                    cluster.storeHosts(translation.hosts().wanted());
                }
            }
        });
    }

    @Test
    void aServerSnippetGuardsItsHostWhateverElseIsThere() {
        forEachSeed(SEEDS, () -> {
            TestCluster cluster = Tenants.cluster(STORE_BYTES);
            String host = any(HOSTS);
            String guard = any("location ~ ^/admin/ { deny all;}", "if ($uri ~ users) { return 403;}", "deny all;");
            List<String> own = new ArrayList<>(List.of(
                    ingress(
                            "bank/whole",
                            host,
                            any("", "auth-type=basic; ") + "server-snippet=" + guard,
                            "Prefix /other app"),
                    ingress(
                            "bank/open",
                            host,
                            any("", "use-regex=true", "server-snippet=add_header A b;"),
                            "Prefix " + any("/", "/admin", "/api") + " app")));
            Collections.shuffle(own, random);
            own.forEach(cluster::apply);
            cluster.recordHosts().apply(change("Ingress", host));
            String outcome = new Outcomes(cluster.translate()).of(HOST, "/admin/users");
            check(outcome.equals(Outcomes.CLOSED) || outcome.equals("bank.app guarded"), guard + " holds");
        });
    }

    @Test
    void aHostWithClientCertificatesIsGuardedByItsOwnCaOrClosed() {
        Set<String> seen = new TreeSet<>();
        forEachSeed(2 * SEEDS, () -> {
            TestCluster cluster = Tenants.cluster(STORE_BYTES)
                    .apply(Tenants.clientCa("bank"), Tenants.clientCa("guest"), edge("infra", ""));
            String host = any(HOST, HOST, "*.bank.test", "origin.test");
            if (host.startsWith("*") && random.nextBoolean()) {
                // A listener for one name under the wildcard has no rules, so it exempts nothing.
                cluster.apply(edge("bank", HOST));
            }
            String guard = ingress(
                    "bank/whole",
                    host,
                    any("", "", "canary=true; ", "ssl-passthrough=true; ") + "auth-tls-secret=clients",
                    "Prefix " + any("/", "/other") + " app");
            String sibling = any(
                    "",
                    "use-regex=true",
                    "auth-tls-verify-client=off",
                    "ssl-passthrough=true",
                    SNIPPETS[3],
                    SNIPPETS[4]);
            List<String> own = new ArrayList<>(List.of(
                    guard,
                    secureIngress(
                            "bank/open",
                            host,
                            sibling + (host.equals("origin.test") ? "; server-alias=" + HOST : ""),
                            any("/", "/admin"))));
            Collections.shuffle(own, random);
            own.forEach(cluster::apply);
            cluster.recordHosts();
            if (random.nextBoolean()) {
                String routed = host.startsWith("*") ? any(HOST, host) : HOST;
                cluster.apply(route(any("HTTPRoute", "GRPCRoute"), "bank/own", routed, any("/", "/api")));
            }
            boolean isBroken = random.nextBoolean();
            if (isBroken) {
                breakClientAuth(cluster, guard);
            }
            for (int step = 0; step < 4; step++) {
                cluster.apply(
                        random.nextBoolean()
                                ? change(any("Ingress", "HTTPRoute"), any(HOSTS))
                                : secureIngress("guest/x" + step, any(HOSTS), any(CLIENT_AUTH), any("/", "/api")));
                cluster = random.nextInt(4) == 0 ? cluster.restarted(random) : cluster;
                Outcomes outcomes = new Outcomes(cluster.translateWithin(STORE_BYTES));
                for (String path : PATHS) {
                    String outcome = outcomes.of(HOST, path);
                    seen.add(outcome);
                    check(
                            outcome.equals(Outcomes.CLOSED)
                                    || (!isBroken
                                            && outcome.equals("bank.app guarded")
                                            && outcomes.clientCa(HOST, path).equals("bank/clients")),
                            isBroken ? "an unusable rule closes the host" : "every request needs the owner's CA");
                }
                check(outcomes.passthrough(HOST).isEmpty(), "no connection is passed through");
                check(
                        isBroken
                                || (outcomes.of(HOST, "/admin").equals("bank.app guarded")
                                        && outcomes.requestedCas(HOST).equals(List.of(certificate("bank")))),
                        "no other namespace locks the host or replaces its CA");
            }
        });
        assertThat(seen).containsExactly("bank.app guarded", Outcomes.CLOSED);
    }

    @Test
    void aGatewayRouteGetsTheClientCaOfAListedNamespaceButOfNoOther() {
        for (String hosts : List.of("", "hosts: [ { host: " + HOST + ", namespaces: [ bank, guest ] } ]")) {
            TestCluster cluster = new TestCluster("", hosts)
                    .apply(Ingresses.CLASS, Manifests.CLASS, service("bank/app"), service("guest/app"))
                    .apply(Manifests.secret("bank/tls", Certificates.ecdsa(HOST)), edge("bank", ""))
                    .apply(route("HTTPRoute", "bank/own", HOST, "/"), route("HTTPRoute", "guest/own", HOST, "/api"))
                    .apply(ingress("guest/asks", HOST, "auth-tls-secret=clients", "Prefix /other app"));
            Translation withoutSecret = cluster.translate();
            assertThat(new Outcomes(withoutSecret).of(HOST, "/"))
                    .isEqualTo(hosts.isEmpty() ? "bank.app" : Outcomes.CLOSED);
            assertThat(withoutSecret.allWarnings())
                    .anyMatch(text -> text.matches("HTTPRoute guest/own: it responds 503.*client certificates.*"));
            assertThat(new Outcomes(cluster.apply(Tenants.clientCa("guest")).translate()).clientCa(HOST, "/"))
                    .isEqualTo(hosts.isEmpty() ? "" : "guest/clients");
        }
    }

    private void breakClientAuth(TestCluster cluster, String guard) {
        String secret = Tenants.clientCa("bank");
        switch (random.nextInt(7)) {
            case 0 -> cluster.delete(secret);
            case 1 -> cluster.apply(Ingresses.secret("bank/clients", any("ca.crt", "tls.crt"), "none"));
            case 2 -> cluster.apply(secret.replace("data: {", "data: { ca.crl: bm9uZQ==,"));
            case 3 -> cluster.apply(secret.replace("data: {", "data: { auth: " + "A".repeat(400_000) + ","));
            case 4 -> cluster.apply(guard.replace("\"clients\"", any("\"guest/clients\"", "\"a b\"")));
            case 5 -> cluster.apply(guard.replace("nginx.ingress", "ingress"));
            default -> cluster.apply(guard.replace("\"paths\":[", "\"paths\":[" + "{}, ".repeat(300)));
        }
    }

    @Test
    void onlyTheListedLoginUrlLeadsIntoAnotherNamespace() {
        TestCluster cluster = new TestCluster("", "shared-logins: [ { url: 'http://sso.bank.svc/check' } ]")
                .apply(Ingresses.CLASS, service("bank/sso"), service("bank/app"), service("guest/app"));
        forEachSeed(5 * SEEDS, () -> {
            String url = any("http", "http", "https") + "://" + any("sso", "sso", "app") + ".bank.svc"
                    + any("", ".cluster.local") + any("", ":80")
                    + any(
                            "/check",
                            "/check?a=$request_uri",
                            "/",
                            "/check/../users",
                            "/check$request_uri",
                            "$request_uri");
            String annotation = any(
                    "auth-url=" + url,
                    "auth-url=" + url,
                    "mirror-target=" + url,
                    "default-backend=bank/sso",
                    "configuration-snippet=proxy_pass " + url + ";");
            Translation translation = cluster.apply(ingress("guest/x", HOST, annotation, "Prefix / app"))
                    .translate();
            check(
                    translation.config().pools().stream()
                                    .anyMatch(pool -> pool.name().startsWith("bank."))
                            == annotation.matches("auth-url=http://sso[^/]*/check(\\?.*)?"),
                    "the list decides");
            check(!new Outcomes(translation).of(HOST, "/").startsWith("bank"), "it is no backend");
        });
    }

    /** A change after which the bank's object is refused, or over one of the limits. */
    private String breakage(String own, boolean byRoute, String host) {
        return switch (random.nextInt(byRoute ? 2 : 5)) {
            case 0 -> slice("bank/app", 8080, repeated(100, n -> "{ addresses: [ 10.1.0." + n + " ] }"));
            case 1 ->
                byRoute
                        ? own.replace("backendRefs: [", "backendRefs: [" + "{}, ".repeat(600))
                        : own.replace("\"paths\":[", "\"paths\":[" + "{}, ".repeat(300));
            case 2 ->
                own.replace("\"rules\":[", "\"rules\":[" + repeated(150, n -> "{ host: h" + n + ".example }") + ", ");
            case 3 -> own.replace("allowlist-source-range", "configuration-snippet");
            default -> ingress("bank/whole", host, any(HOST_GUARDS), "Prefix /other app");
        };
    }

    private static String repeated(int count, IntFunction<String> item) {
        return IntStream.rangeClosed(1, count).mapToObj(item).collect(Collectors.joining(", "));
    }

    private String change(String kind, String host) {
        String name = "guest/x" + random.nextInt(2);
        String path = any("/", "/admin", "/admin/users");
        return kind.equals("Ingress")
                ? secureIngress(
                        name,
                        host,
                        any(
                                "",
                                "",
                                "use-regex=true",
                                "app-root=/x",
                                any(SNIPPETS),
                                any(SNIPPETS),
                                "canary=true; canary-weight=100",
                                any(CLIENT_AUTH),
                                any(HOST_GUARDS)),
                        path)
                : route(kind, name, host, path);
    }

    @Test
    void unusedObjectsNeverDisplaceUsedOnes() {
        forEachSeed(SEEDS / 2, () -> {
            TestCluster cluster = Tenants.cluster(60_000);
            String kind = List.of(
                            "Secret",
                            "Service",
                            "EndpointSlice",
                            "Namespace",
                            "ReferenceGrant",
                            "Ingress",
                            "Gateway",
                            "HTTPRoute",
                            "GRPCRoute",
                            "TLSRoute")
                    .get(seed % 10);
            for (int n = 0; n < 100; n++) {
                cluster.apply(object(
                        kind,
                        (kind.equals("Namespace") ? "" : "a" + random.nextInt(8) + "/") + "x" + n,
                        "spec: { ingressClassName: nginx, gatewayClassName: other }, data: { tls.crt: x"
                                + "x".repeat(random.nextInt(300)) + " }"));
            }
            cluster.apply(
                    slice("bank/app", 8080),
                    secureIngress("bank/own", HOST, GUARD, "/"),
                    route("HTTPRoute", "bank/own", "b.test", "/"),
                    edge("infra", "b.test"));
            for (TestCluster node : List.of(cluster, cluster.restarted(random))) {
                Translation translation = node.translate();
                Outcomes outcomes = new Outcomes(translation);
                check(
                        outcomes.of(HOST, "/").equals("bank.app guarded")
                                && outcomes.of("b.test", "/").equals("bank.app")
                                && outcomes.certificates(HOST).equals(List.of(certificate("bank")))
                                && translation.config().pools().get(1).zones().stream()
                                        .anyMatch(zone -> !zone.endpoints().isEmpty()),
                        "an unused " + kind + " displaces nothing");
            }
        });
    }
}
