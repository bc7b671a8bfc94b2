package io.millrace.proxy.lab.kubernetes;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import java.util.List;
import java.util.Map;

/** The cases about TLSRoutes and their listeners. */
final class TlsCases {
    private TlsCases() {}

    static void addTo(Map<String, Case> cases) {
        routing(cases);
        invalidRoutes(cases);
        cases.put("TLSRouteListenerPassthroughSupportedKinds", s -> {
            s.listener(s.only("Gateway"), "tls-passthrough", 0, "ResolvedRefs=False/InvalidRouteKinds");
            s.supportedKinds(s.only("Gateway"), "tls-passthrough", "TLSRoute");
        });
        cases.put("TLSRouteListenerTerminateNotSupported", s -> {
            s.listener(s.only("Gateway"), "tls-terminate", 0, "Accepted=False/UnsupportedValue");
            s.closed(s.only("Gateway"), 8443, false);
        });
    }

    private static void routing(Map<String, Case> cases) {
        cases.put("TLSRouteSimpleSameNamespace", s -> {
            s.allValid();
            s.listener("gateway-tlsroute", "https", 1);
            Client client = s.tls("gateway-tlsroute");
            client.expect("abc.example.com/ -> tcp-backend");
            client.expectCertificate("abc.example.com", EchoPod.CERTIFICATE);
            client.expectSilentClose("other.example.com");
        });
        cases.put("TLSRouteHostnameIntersection", s -> {
            s.allValid();
            for (String gateway : s.names("Gateway")) {
                s.tls(gateway).expect("abc.example.com/ -> tls-backend");
                s.tls(gateway).expectSilentClose("abc.example.org");
            }
            s.tls("gw-tlsroute-exact-hostname-x-1").expectSilentClose("other.example.com");
            for (String gateway :
                    List.of("gw-tlsroute-more-specific-wc-hostname-x-2", "gw-tlsroute-less-specific-wc-hostname-x-3")) {
                s.tls(gateway).expect("other.example.com/ -> tls-backend-2\na.b.example.com/ -> tls-backend-2");
                s.tls(gateway).expectSilentClose("example.com");
            }
            s.tls("gw-tlsroute-empty-hostname-x-4")
                    .expect("example.com/ -> tls-backend-2\nother.example.com/ -> tls-backend-2");
        });
    }

    private static void invalidRoutes(Map<String, Case> cases) {
        cases.put("TLSRouteInvalidBackendRefNonexistent", unresolved("BackendNotFound", "example.com"));
        cases.put("TLSRouteInvalidBackendRefUnknownKind", unresolved("InvalidKind", "example.com"));
        cases.put("TLSRouteInvalidReferenceGrant", s -> {
            unresolved("RefNotPermitted", "abc.example.com").check(s);
            s.patch("ReferenceGrant", "reference-grant-wrong-to-name", "[ { op: remove, path: /spec/to/0/name } ]");
            s.allValid();
            s.tls(s.only("Gateway")).expect("abc.example.com/ -> tls-backend");
        });
        cases.put("TLSRouteInvalidNoMatchingListenerHostname", s -> {
            for (String route : s.names("Route")) {
                s.route(route, "Accepted=False/NoMatchingListenerHostname");
            }
            for (String gateway : s.names("Gateway")) {
                s.listener(gateway, "tls", 0, "Programmed");
                List.of("www.example.com", "www.nomatch.com", "www.different.com")
                        .forEach(s.tls(gateway)::expectSilentClose);
            }
        });
        cases.put("TLSRouteInvalidNoMatchingListener", s -> {
            for (String protocol : List.of("http", "https")) {
                s.route("tlsroute-not-allowed-protocol-" + protocol, "Accepted=False/NotAllowedByListeners");
                s.listener("gateway-tlsroute-" + protocol + "-only", protocol, 0, "Programmed");
            }
            s.tls("gateway-tlsroute-https-only").expect("tls.example.com/ -> 404");
            s.route("tlsroute-no-matching-section-name", "Accepted=False/NoMatchingParent");
            s.listener("gateway-tlsroute-tls-passthrough-only", "tls-passthrough", 0, "Programmed");
            s.tls("gateway-tlsroute-tls-passthrough-only").expectSilentClose("tls.example.com");
        });
    }

    private static Case unresolved(String reason, String serverName) {
        return s -> {
            s.route(s.only("Route"), "Accepted", "ResolvedRefs=False/" + reason);
            s.gateway(s.only("Gateway"), "Accepted", "Programmed");
            s.tls(s.only("Gateway")).expectSilentClose(serverName);
        };
    }
}
