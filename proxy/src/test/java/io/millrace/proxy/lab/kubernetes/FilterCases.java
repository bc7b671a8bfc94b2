package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static io.millrace.proxy.lab.kubernetes.Scenario.serves;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The cases about the filters of HTTPRoutes. */
final class FilterCases {
    private FilterCases() {}

    static void addTo(Map<String, Case> cases) {
        headers(cases);
        redirects(cases);
        rewrites(cases);
        cases.put("HTTPRouteRequestMirror", s -> {
            serves("""
                    /mirror -> infra-backend-v1
                    /mirror-and-modify-headers -> infra-backend-v1 seen-x-header-add:header-val-1
                    """).check(s);
            for (String target : List.of("/mirror", "/mirror-and-modify-headers")) {
                eventually(() ->
                        assertThat(s.backends("infra-backend-v2")).as(target).anyMatch(pod -> pod.received(target)));
            }
        });
        cases.put("HTTPRouteCORS", serves("""
                OPTIONS /cors-1 origin:https://www.foo.com ~request-method:GET ~request-headers:x-header-1,x-header-2 \
                    -> 200|204 ~allow-origin:https://www.foo.com ~allow-methods:GET,OPTIONS|GET ~max-age:3600 \
                    ~allow-headers:x-header-1,x-header-2 ~allow-credentials:true
                OPTIONS /cors-1 origin:https://bar.com ~request-method:GET -> 200|204|403 ~allow-origin:
                /cors-1 origin:https://a.b.bar.com -> infra-backend-v1 ~allow-origin:https://a.b.bar.com \
                    ~expose-headers:x-header-3,x-header-4 ~allow-credentials:true
                /cors-1 origin:http://www.foo.com -> infra-backend-v1 ~allow-origin:
                OPTIONS /cors-2 origin:https://www.foo.com ~request-method:PUT \
                    -> 200|204 ~allow-methods:PUT|* ~allow-credentials: ~max-age:5
                OPTIONS /cors-wildcard-origin origin:http://a.test:81 ~request-method:PUT \
                    -> 200|204 ~allow-origin:http://a.test:81|* ~allow-methods:PUT ~allow-credentials:
                OPTIONS /cors-wildcard-methods-headers origin:https://a.test ~request-method:PUT ~request-headers:x-a \
                    -> 200|204 ~allow-origin:https://a.test ~allow-methods:PUT ~allow-headers:x-a ~allow-credentials:true
                OPTIONS /cors-wildcard-methods-headers origin:https://a.test ~request-method:PUT -> 200|204 ~allow-headers:
                /cors-wildcard-methods-headers-unauth origin:https://a.test \
                    -> infra-backend-v1 ~allow-origin:https://a.test|* ~allow-credentials:
                """.replace("~", "access-control-")));
    }

    private static void headers(Map<String, Case> cases) {
        // "<" marks a header before the filter, and "=" one after it.
        String table = """
                /set <other:a -> infra-backend-v1 =x-header-set:set-overwrites-values =other:a
                /set <X-Header-Set:a <X-Header-Set:b -> infra-backend-v1 =x-header-set:set-overwrites-values
                /add -> infra-backend-v1 =x-header-add:add-appends-values
                /add <X-Header-Add:a -> infra-backend-v1 =x-header-add:a,add-appends-values
                /remove <X-Header-Remove:a <other:b -> infra-backend-v1 =x-header-remove: =other:b
                /multiple <X-Header-Set-2:a <X-Header-Add-2:b <X-Header-Remove-1:c <X-Header-Remove-2:d \
                    -> infra-backend-v1 =x-header-set-1:header-set-1 =x-header-set-2:header-set-2 \
                    =x-header-add-1:header-add-1 =x-header-add-2:b,header-add-2 =x-header-add-3:header-add-3 \
                    =x-header-remove-1: =x-header-remove-2:
                /case-insensitivity <x-header-set:a <X-HEADER-ADD:b <x-header-REMOVE:c \
                    -> infra-backend-v1 =x-header-set:header-set =x-header-add:b,header-add =x-header-remove:
                """;
        cases.put(
                "HTTPRouteRequestHeaderModifier", serves(table.replace("<", "").replace("=", "seen-")));
        cases.put(
                "HTTPRouteResponseHeaderModifier",
                serves(table.replace("<", "reply-").replace("=", "") + """
                /response-and-request-header-modifiers \
                    -> infra-backend-v1 x-header-set-1:header-set-1 seen-x-header-add:header-val-1 x-header-add:
                """));
    }

    private static void redirects(Map<String, Case> cases) {
        cases.put("HTTPRouteRedirectHostAndStatus", serves("""
                /hostname-redirect/a?b=c -> 302 location:http://example.org/hostname-redirect/a?b=c
                /host-and-status -> 301 location:http://example.org/host-and-status
                """));
        cases.put("HTTPRoute303Redirect", serves("POST /see-other -> 303 location:http://lab.test/see-other"));
        cases.put("HTTPRoute307Redirect", serves("/temporary -> 307 location:http://lab.test/temporary"));
        cases.put("HTTPRoute308Redirect", serves("/permanent -> 308 location:http://lab.test/permanent"));
        cases.put("HTTPRouteRedirectPath", serves("""
                /original-prefix/a -> 302 location:http://lab.test/replacement-prefix/a
                /full/a?b=c -> 302 location:http://lab.test/full-path-replacement?b=c
                /path-and-host -> 302 location:http://example.org/replacement-prefix
                /path-and-status/ -> 301 location:http://lab.test/replacement-prefix/
                /full-path-and-host -> 302 location:http://example.org/replacement-full
                /full-path-and-status -> 301 location:http://lab.test/replacement-full
                """));
        cases.put("HTTPRouteRedirectPort", serves("""
                /port -> 302 location:http://lab.test:8083/port
                /port-and-host -> 302 location:http://example.org:8083/port-and-host
                /port-and-status -> 301 location:http://lab.test:8083/port-and-status
                """));
        cases.put("HTTPRouteRedirectScheme", serves("""
                lab.test:80/scheme -> 302 location:https://lab.test/scheme
                /scheme-and-host -> 302 location:https://example.org/scheme-and-host
                /scheme-and-status -> 301 location:https://lab.test/scheme-and-status
                """));
        // Without a port, a scheme implies its well-known port, and no scheme the listener's port.
        cases.put("HTTPRouteRedirectPortAndScheme", s -> {
            s.allValid();
            Client plain = s.http("same-namespace");
            redirectsTo(plain, "nil", "nil", "http://example.org");
            redirectsTo(plain, "nil", "80", "http://example.org");
            redirectsTo(plain, "nil", "8080", "http://example.org:8080");
            redirectsTo(plain, "https", "nil", "https://example.org");
            redirectsTo(plain, "https", "443", "https://example.org");
            redirectsTo(plain, "https", "8443", "https://example.org:8443");
            Client other = s.client(s.only("Gateway"), 8080, false);
            redirectsTo(other, "nil", "nil", "http://example.org:8080");
            redirectsTo(other, "nil", "80", "http://example.org");
            redirectsTo(other, "https", "nil", "https://example.org");
            Client secure = s.tls("same-namespace-with-https-listener");
            redirectsTo(secure, "nil", "nil", "https://example.org");
            redirectsTo(secure, "nil", "443", "https://example.org");
            redirectsTo(secure, "nil", "8443", "https://example.org:8443");
            redirectsTo(secure, "http", "nil", "http://example.org");
            redirectsTo(secure, "http", "80", "http://example.org");
            redirectsTo(secure, "http", "8080", "http://example.org:8080");
        });
    }

    private static void redirectsTo(Client client, String scheme, String port, String origin) throws IOException {
        String path = "/scheme-" + scheme + "-and-port-" + port;
        client.expect(path + " -> 302 location:" + origin + path);
    }

    private static void rewrites(Map<String, Case> cases) {
        cases.put("HTTPRouteRewriteHost", serves("""
                rewrite.example/one -> infra-backend-v1 seen-host:one.example.org seen-target:/one
                rewrite.example/other -> infra-backend-v2 seen-host:example.org
                rewrite.example/rewrite-host-and-modify-headers \
                    -> infra-backend-v2 seen-host:test.example.org seen-x-header-set:set-overwrites-values
                """));
        cases.put("HTTPRouteRewritePath", serves("""
                /prefix/one -> infra-backend-v1 seen-target:/one
                /prefix/one/a?b=c -> infra-backend-v1 seen-target:/one/a?b=c
                /strip-prefix -> infra-backend-v1 seen-target:/
                /strip-prefix/ -> infra-backend-v1 seen-target:/
                /strip-prefix/a -> infra-backend-v1 seen-target:/a
                /full/one/a?b=c -> infra-backend-v1 seen-target:/one?b=c
                /full/rewrite-path-and-modify-headers/a \
                    -> infra-backend-v1 seen-target:/test seen-x-header-add:header-val-1
                /prefix/rewrite-path-and-modify-headers/a X-Header-Remove:b \
                    -> infra-backend-v1 seen-target:/prefix/a seen-x-header-remove:
                """));
    }
}
