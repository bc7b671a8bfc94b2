package io.millrace.proxy.feature.kubernetes.ingress;

import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.TestNode;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which request headers canaries and Gateway routes can test. */
class HeaderMatchesIT extends IngressFixture {
    private void createMatches(String header) {
        String rule = header.equals("Cookie")
                ? "canary-by-cookie=c"
                : "canary-by-header-pattern=^c; canary-by-header=" + header;
        api.apply(
                Manifests.CLASS,
                Manifests.gateway("edge", "{ name: http, port: 0, protocol: HTTP }"),
                Manifests.httpRoute("app", "gateway.test", """
                        { matches: [ { headers: [ { name: %s, value: c=always } ] } ], backendRefs: [ { name: b, port: 80 } ] },
                        { backendRefs: [ { name: a, port: 80 } ] }""".formatted(header)),
                ingress("main", "canary.test", "", "Prefix / a"),
                ingress("canary", "canary.test", "canary=true; " + rule, "Prefix / b"));
    }

    private List<String> results(String header) {
        return Stream.of("gateway.test/", "canary.test/")
                .map(url -> get(url, header + ": c=always"))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            X-A | request-headers: { remove: [ x-a ] }
            X_A | request-headers: { remove: [ X-* ] }
            X-A | request-headers: { set: { X-A: other } }
            Cookie | request-headers: { remove: [ Cookie ] }
            Proxy-Authorization | ''
            X-SSL-Client-DN | ''
            X-Forwarded-Prefix | ''
            """)
    @ExpectedLog("kubernetes: ")
    void onlyRoutesOfTheFileSeeAHeaderThatPodsDoNotGet(String header, String listenerKeys) throws Exception {
        createMatches(header);
        node = TestNode.start(file(
                "routes: [ { match: { host: file.test, headers: { %s: c=always } }, respond: { status: 410 } } ], %s"
                        .formatted(header, listenerKeys),
                ""));

        assertThat(results(header)).containsOnly("a /");
        assertThat(get("file.test/", header + ": c=always")).isEqualTo("410");
    }

    @Test
    void theSchemeFromALoadBalancerMatchesWithoutTrustedProxies() throws Exception {
        createMatches("X-Forwarded-Proto");
        node = TestNode.start(file("", ""));

        assertThat(results("X-Forwarded-Proto")).containsOnly("b /");
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void matchesFollowAReloadOfTheListener() throws Exception {
        String header = "X-Forwarded-Host";
        String trusting = file("forwarded: { trusted-proxies: 127.0.0.1 }, request-headers: { remove: [ X-A ] }", "");
        createMatches(header);
        node = TestNode.start(trusting);
        assertThat(results(header)).containsOnly("b /");

        node.reload(trusting.replace("X-A", header));
        assertThat(results(header)).containsOnly("a /");
        Await.until("an Event", () -> api.events().toString().contains("x-forwarded-host never matches"));

        node.reload(trusting);
        assertThat(results(header)).containsOnly("b /");
    }
}
