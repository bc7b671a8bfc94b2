package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static io.millrace.proxy.lab.kubernetes.Scenario.serves;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import java.util.Map;
import java.util.concurrent.Callable;

/** The cases about the backends of HTTPRoutes. */
final class BackendCases {
    private BackendCases() {}

    static void addTo(Map<String, Case> cases) {
        references(cases);
        forwarding(cases);
    }

    private static void references(Map<String, Case> cases) {
        cases.put("HTTPRouteInvalidBackendRefUnknownKind", unresolved("InvalidKind", "/ -> 500"));
        cases.put("HTTPRouteInvalidNonExistentBackendRef", unresolved("BackendNotFound", "/ -> 500"));
        Case notPermitted = unresolved("RefNotPermitted", "/ -> 500");
        cases.put("HTTPRouteInvalidCrossNamespaceBackendRef", notPermitted);
        cases.put("HTTPRouteInvalidReferenceGrant", notPermitted);
        cases.put(
                "HTTPRoutePartiallyInvalidViaInvalidReferenceGrant",
                s -> eventually(() ->
                        // The status is the same before the grant has arrived.
                        unresolved("RefNotPermitted", "/ -> app-backend-v1\n/v2 -> 500")
                                .check(s)));
        cases.put("HTTPRouteReferenceGrant", s -> {
            serves("/ -> web-backend").check(s);
            s.delete("ReferenceGrant", "reference-grant");
            notPermitted.check(s);
        });
        cases.put("HTTPRouteNoBackendRefs", serves("""
                /omitted-no-forward -> 500
                /empty-no-forward -> 500
                /other -> infra-backend-v1
                """));
        cases.put("HTTPRouteObservedGenerationBump", s -> {
            serves("/ -> infra-backend-v1").check(s);
            s.patch(
                    "Route",
                    s.only("Route"),
                    "[ { op: replace, path: /spec/rules/0/backendRefs/0/name, value: infra-backend-v2 } ]");
            serves("/ -> infra-backend-v2").check(s);
        });
    }

    private static Case unresolved(String reason, String table) {
        return s -> {
            s.route(s.only("Route"), "Accepted", "ResolvedRefs=False/" + reason);
            s.http("same-namespace").expect(table);
        };
    }

    private static void forwarding(Map<String, Case> cases) {
        cases.put("HTTPRouteServiceTypes", s -> {
            serves("/manual-endpointslices -> 503").check(s);
            String endpoints = "endpoints: [ { addresses: [ %s ] } ]";
            s.patch(
                    "EndpointSlice",
                    "manual-endpointslices-ip4",
                    endpoints.formatted(s.backends("infra-backend-v2").get(0).address()));
            s.patch(
                    "EndpointSlice",
                    "headless-manual-endpointslices-ip4",
                    endpoints.formatted(s.backends("infra-backend-v3").get(0).address()));
            eventually(() -> s.http("same-namespace").expect("""
                    /headless -> infra-backend-v1
                    /manual-endpointslices -> infra-backend-v2
                    /headless-manual-endpointslices -> infra-backend-v3
                    """));
            s.delete("EndpointSlice", "manual-endpointslices-ip4");
            eventually(() -> s.http("same-namespace").expect("/manual-endpointslices -> 503"));
        });
        cases.put("HTTPRouteWeight", s -> {
            s.allValid();
            Client client = s.http("same-namespace");
            Callable<String> request = () -> Client.outcome(client.send("/"));
            Scenario.assertSeventyToThirty(request, "infra-backend-v1", "infra-backend-v2");
            s.patch(
                    "Route",
                    s.only("Route"),
                    "[ { op: replace, path: /spec/rules/0/backendRefs/1/name, value: missing } ]");
            s.route(s.only("Route"), "Accepted", "ResolvedRefs=False/BackendNotFound");
            Scenario.assertSeventyToThirty(request, "infra-backend-v1", "500");
        });
        cases.put("HTTPRouteBackendProtocolH2C", serves("/ -> infra-backend-v1 seen-version:2"));
        cases.put("HTTPRouteTimeoutRequest", timesOut("request-timeout"));
        cases.put("HTTPRouteTimeoutBackendRequest", timesOut("backend-timeout"));
    }

    private static Case timesOut(String path) {
        return s -> {
            serves("""
                    /%s delay-millis:8000 -> 504
                    /disable-%1$s delay-millis:1000 -> infra-backend-v1
                    """.formatted(path)).check(s);
            // A busy machine can exceed the manifest's 500 ms.
            eventually(() -> s.http("same-namespace").expect("/" + path + " -> infra-backend-v1"));
        };
    }
}
