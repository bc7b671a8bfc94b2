package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Scenario.serves;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import java.util.Map;

/** The cases about which listeners an HTTPRoute attaches to, and for which host names. */
final class AttachmentCases {
    private AttachmentCases() {}

    static void addTo(Map<String, Case> cases) {
        parents(cases);
        counts(cases);
        hostNames(cases);
    }

    private static void parents(Map<String, Case> cases) {
        cases.put(
                "HTTPRouteSimpleSameNamespace",
                serves("/a?b=c -> infra-backend-v1 seen-target:/a?b=c seen-host:lab.test"));
        cases.put("HTTPRouteCrossNamespace", serves("backend-namespaces", "/ -> web-backend"));
        cases.put(
                "HTTPRouteInvalidCrossNamespaceParentRef", s -> detached(s, "same-namespace", "NotAllowedByListeners"));
        cases.put(
                "HTTPRouteInvalidParentRefNotMatchingSectionName",
                s -> detached(s, "same-namespace", "NoMatchingParent"));
        cases.put(
                "HTTPRouteInvalidParentRefNotMatchingListenerPort",
                s -> detached(s, "same-namespace", "NoMatchingParent"));
        cases.put(
                "HTTPRouteInvalidParentRefSectionNameNotMatchingPort",
                s -> detached(s, s.only("Gateway"), "NoMatchingParent"));
        cases.put("HTTPRouteDisallowedKind", s -> s.route(s.only("Route"), "Accepted=False/NotAllowedByListeners"));
        cases.put("HTTPRouteMultipleGateways", s -> {
            s.allValid();
            s.http("same-namespace").expect("/shared -> infra-backend-v1\n/ -> infra-backend-v2");
            s.http("all-namespaces").expect("/shared -> infra-backend-v1\n/ -> infra-backend-v3");
            s.http("backend-namespaces").expect("/shared -> 404");
        });
        cases.put("HTTPRouteListenerPortMatching", s -> {
            s.allValid();
            String gateway = s.only("Gateway");
            s.http(gateway).expect("foo.com/ -> infra-backend-v1\nbar.com/ -> 404");
            s.client(gateway, 8080, false)
                    .expect("foo.com:8080/ -> infra-backend-v2\nbar.com:8080/ -> infra-backend-v2");
            s.client(gateway, 8090, false).expect("foo.com:8090/ -> infra-backend-v3\nbar.com:8090/ -> 404");
        });
    }

    private static void detached(Scenario s, String gateway, String reason) throws Exception {
        s.route(s.only("Route"), "Accepted=False/" + reason, "ResolvedRefs");
        s.listener(gateway, "http", 0, "Programmed");
        s.http(gateway).expect("/ -> 404");
    }

    private static void counts(Map<String, Case> cases) {
        cases.put("GatewayWithAttachedRoutes", s -> {
            String one = "gateway-with-one-attached-route";
            s.listener(one, "http", 1, "Accepted", "ResolvedRefs");
            s.supportedKinds(one, "http", "HTTPRoute");
            s.http(one).expect("/ -> infra-backend-v1");
            String two = "gateway-with-two-attached-routes";
            s.route("http-route-not-accepted", "Accepted=False/NoMatchingListenerHostname");
            s.listener(two, "http", 2, "Accepted", "ResolvedRefs");
            s.http(two).expect("foo.example.com/ -> infra-backend-v1\nnot-accepted.test.com/ -> 404");
            // Attachment does not depend on the listener's conditions.
            s.route("http-route-4", "Accepted", "ResolvedRefs=False/BackendNotFound");
            s.listener(
                    "unresolved-gateway-with-one-attached-unresolved-route",
                    "tls",
                    1,
                    "Programmed=False",
                    "ResolvedRefs=False/InvalidCertificateRef");
        });
        cases.put("GatewayWithAttachedRoutesWithPort8080", s -> {
            s.allValid();
            String gateway = s.only("Gateway");
            s.listener(gateway, "http", 1);
            s.listener(gateway, "http-unattached", 0);
            s.http(gateway).expect("/ -> infra-backend-v1");
            s.client(gateway, 8080, false).expect("/ -> 404");
        });
    }

    private static void hostNames(Map<String, Case> cases) {
        cases.put("HTTPRouteListenerHostnameMatching", serves("httproute-listener-hostname-matching", """
                bar.com/ -> infra-backend-v1
                foo.bar.com/ -> infra-backend-v2
                a.bar.com/ -> infra-backend-v3
                a.foo.bar.com/ -> infra-backend-v3
                a.b.foo.com/ -> infra-backend-v3
                foo.com/ -> 404
                rebar.com/ -> 404
                """));
        cases.put("HTTPRouteHostnameIntersection", s -> {
            s.allValid("no-intersecting-hosts");
            s.route("no-intersecting-hosts", "Accepted=False/NoMatchingListenerHostname");
            String gateway = "httproute-hostname-intersection";
            s.listener(gateway, "listener-1", 2);
            s.listener(gateway, "listener-2", 1);
            s.listener(gateway, "listener-3", 1);
            s.http(gateway).expect("""
                    very.specific.com/s1 -> infra-backend-v1
                    very.specific.com:81/s1 -> infra-backend-v1
                    non.matching.com/s1 -> 404
                    a.nonmatchingwildcard.io/s1 -> 404
                    foo.wildcard.io/s1 -> 404
                    foo.wildcard.io/s2 -> infra-backend-v2
                    bar.wildcard.io/s2 -> infra-backend-v2
                    foo.bar.wildcard.io/s2 -> infra-backend-v2
                    other.wildcard.io/s2 -> 404
                    wildcard.io/s2 -> 404
                    very.specific.com/s2 -> 404
                    very.specific.com/s3 -> infra-backend-v3
                    less.specific.com/s3 -> 404
                    a.anotherwildcard.io/s4 -> infra-backend-v1
                    a.b.anotherwildcard.io/s4 -> infra-backend-v1
                    anotherwildcard.io/s4 -> 404
                    specific.but.wrong.com/s5 -> 404
                    wildcard.io/s5 -> 404
                    """);
            s.http(gateway + "-all").expect("""
                    first.com/ -> infra-backend-v2
                    sub.first.com/ -> infra-backend-v2
                    second.com/ -> infra-backend-v2
                    sub.second.com/ -> infra-backend-v2
                    other.first.com/ -> 404
                    """);
        });
        cases.put("GatewayHTTPListenerIsolation", s -> {
            s.allValid();
            Map<String, String> listeners = Map.of(
                    "bar.com",
                    "empty-hostname",
                    "a.example.com",
                    "wildcard-example-com",
                    "a.foo.example.com",
                    "wildcard-foo-example-com",
                    "abc.foo.example.com",
                    "abc-foo-example-com");
            StringBuilder table = new StringBuilder();
            listeners.forEach((host, own) -> listeners
                    .values()
                    .forEach(path -> table.append(
                            host + "/" + path + (path.equals(own) ? " -> infra-backend-v1\n" : " -> 404\n"))));
            for (String gateway : s.names("Gateway")) {
                s.http(gateway).expect(table.toString());
            }
        });
    }
}
