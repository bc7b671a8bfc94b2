package io.millrace.proxy.feature.plugin;

import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.plugin.FilterResult;
import io.millrace.proxy.feature.kubernetes.FakeApi;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An Ingress on a listener that gets a filter and loses it again. */
class FilteredIngressIT extends PluginFixture {
    private final FakeApi api = new FakeApi();

    FilteredIngressIT() throws IOException {}

    @Override
    String config(String listenerKeys) {
        return """
                node: { workers: 1, shutdown-grace: 0s }
                admin: { bind: "127.0.0.1:0" }
                listeners: { name: web, bind: "127.0.0.1:0", protocol: http, %s }
                kubernetes: { server: "%s", ingress: { listeners: web } }
                """.formatted(listenerKeys, api.url());
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void aSnippetTestsNoHeaderBehindAFilterAndServesAgainAfterARollbackAndARestart() throws IOException {
        try (api) {
            api.apply(
                    Manifests.INGRESS_CLASS,
                    Manifests.service("app"),
                    Manifests.slice("app", Integer.parseInt(backend.address().replaceFirst(".*:", ""))),
                    ingress(
                            "app",
                            "shop.test",
                            "app-root=/home; server-snippet=location /m { deny all;}; "
                                    + "configuration-snippet=add_header X-B b;if ($http_x_a) { return 410;}",
                            "Prefix / app"),
                    ingress("admin", "shop.test", "allowlist-source-range=10.0.0.0/8", "Prefix /admin app"));
            start("", context -> request -> {
                request.headers().remove("X-A");
                return FilterResult.proceed();
            });
            expectServed();

            millrace.reload(config("filters: test"));
            assertThat(get("/x", "X-A: secret").status()).isEqualTo(503);
            assertThat(get("/x").status()).isEqualTo(503);

            admin("POST /rollback");
            expectServed();

            millrace.close();
            millrace = builder.start();
            expectServed();
            millrace.close();
        }
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void aRouteMatchesOnlyHeadersThatNoFilterLists() throws IOException {
        try (api) {
            api.apply(
                    Manifests.CLASS,
                    Manifests.service("app"),
                    Manifests.slice("app", Integer.parseInt(backend.address().replaceFirst(".*:", ""))),
                    Manifests.gateway("edge", "{ name: http, port: 0, protocol: HTTP }"),
                    Manifests.httpRoute("app", "shop.test", """
                            { matches: [ { headers: [ { name: X-A, value: v } ] }, { headers: [ { name: X_A, value: v } ] },
                                { headers: [ { name: X-B, value: v } ] }, { headers: [ { name: X-Forwarded-Proto, value: v } ] } ],
                              backendRefs: [ { name: app, port: 80 } ] }"""));
            start("", context -> request -> FilterResult.proceed());

            assertThat(matchedWith("test")).containsExactly("X-Forwarded-Proto");
            Await.until("a warning", () -> api.events().toString().contains("add edits-headers"));
            assertThat(matchedWith("{ name: test, edits-headers: x-a }")).containsExactly("X-B", "X-Forwarded-Proto");
            assertThat(matchedWith("{ name: test, edits-headers: x-a }, test")).containsExactly("X-Forwarded-Proto");
            assertThat(matchedWith("{ name: test, edits-headers: [] }")).hasSize(4);
            millrace.close();
        }
    }

    private List<String> matchedWith(String filters) throws IOException {
        millrace.reload(config("filters: [ " + filters + " ]"));
        List<String> matched = new ArrayList<>();
        for (String header : List.of("X-A", "X_A", "X-B", "X-Forwarded-Proto")) {
            if (get("/", header + ": v").status() == 200) {
                matched.add(header);
            }
        }
        return matched;
    }

    private void expectServed() throws IOException {
        assertThat(get("/x", "X-A: secret").status()).isEqualTo(410);
        assertThat(get("/x").fields().all("X-B")).containsExactly("b");
        assertThat(get("/").fields().all("Location")).containsExactly("/home");
        assertThat(get("/m").status()).isEqualTo(403);
        assertThat(get("/admin").status()).isEqualTo(403);
    }
}
