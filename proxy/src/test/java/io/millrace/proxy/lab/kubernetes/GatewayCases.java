package io.millrace.proxy.lab.kubernetes;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import java.util.Map;

/** The cases about GatewayClasses, Gateways and their listeners. */
final class GatewayCases {
    private static final String ADD_LISTENER = """
            [ { op: add, path: /spec/listeners/-, value: { name: added, port: 80, protocol: HTTP, hostname: added.test } } ]
            """;

    private GatewayCases() {}

    static void addTo(Map<String, Case> cases) {
        validity(cases);
        certificates(cases);
        changes(cases);
    }

    private static void validity(Map<String, Case> cases) {
        cases.put("GatewayListenerUnsupportedProtocol", s -> {
            for (String gateway : s.names("Gateway")) {
                s.listener(gateway, "invalid", 0, "Accepted=False/UnsupportedProtocol");
                s.supportedKinds(gateway, "invalid");
                s.closed(gateway, 1111, false);
            }
            s.gateway("gateway-only-unsupported-protocols", "Accepted=False/ListenersNotValid", "Programmed=False");
            String mixed = "gateway-supported-and-unsupported-protocols";
            s.gateway(mixed, "Accepted=True/ListenersNotValid");
            s.listener(mixed, "http", 0, "Accepted", "Programmed");
            s.http(mixed).expect("/ -> 404");
        });
        cases.put(
                "GatewayInvalidParametersRef",
                s -> s.gateway(s.only("Gateway"), "Accepted=False/InvalidParameters", "Programmed=False"));
        cases.put("GatewayInvalidRouteKind", s -> {
            for (String gateway : s.names("Gateway")) {
                s.listener(gateway, "http", 0, "ResolvedRefs=False/InvalidRouteKinds");
            }
            s.supportedKinds("gateway-only-invalid-route-kind", "http");
            s.supportedKinds("gateway-supported-and-invalid-route-kind", "http", "HTTPRoute");
        });
        cases.put("GatewayOptionalAddressValue", s -> {
            s.allValid();
            s.client(s.only("Gateway"), 8080, false).expect("/ -> 404");
        });
    }

    private static void certificates(Map<String, Case> cases) {
        cases.put("GatewayInvalidTLSConfiguration", s -> lacksCertificate(s, "InvalidCertificateRef"));
        cases.put("GatewaySecretInvalidReferenceGrant", s -> lacksCertificate(s, "RefNotPermitted"));
        cases.put("GatewaySecretMissingReferenceGrant", s -> lacksCertificate(s, "RefNotPermitted"));
        Case granted = s -> {
            s.allValid();
            Client client = s.tls(s.only("Gateway"));
            client.expectCertificate("lab.test", Scenario.FOREIGN_CERTIFICATE);
            s.delete("ReferenceGrant", s.only("ReferenceGrant"));
            lacksCertificate(s, "RefNotPermitted");
            client.expectRefusal("lab.test");
        };
        cases.put("GatewaySecretReferenceGrantAllInNamespace", granted);
        cases.put("GatewaySecretReferenceGrantSpecific", granted);
        cases.put("HTTPRouteHTTPSListener", s -> {
            s.allValid();
            Client client = s.tls("same-namespace-with-https-listener");
            client.expectCertificate("example.org", Scenario.CERTIFICATE);
            client.expect("""
                    example.org/ -> infra-backend-v1
                    second-example.org/ -> infra-backend-v2
                    other.org/ -> 404
                    a.wildcard.org/ -> 404
                    """);
        });
    }

    private static void lacksCertificate(Scenario s, String reason) throws Exception {
        for (String gateway : s.names("Gateway")) {
            s.listener(gateway, "https", 0, "ResolvedRefs=False/" + reason, "Programmed=False");
            s.supportedKinds(gateway, "https", "HTTPRoute", "GRPCRoute");
            s.closed(gateway, 443, true);
        }
    }

    private static void changes(Map<String, Case> cases) {
        cases.put("GatewayClassObservedGenerationBump", s -> {
            String name = s.only("GatewayClass");
            // A class that names the controller gets a verdict, which is false if its Gateways would not be served.
            s.gatewayClass(name, "Accepted=False");
            s.patch("GatewayClass", name, "spec: { description: changed }");
            s.gatewayClass(name, "Accepted=False");
            s.gatewayClass(LabCluster.CLASS, "Accepted");
            s.patch("GatewayClass", LabCluster.CLASS, "spec: { description: changed }");
            s.gatewayClass(LabCluster.CLASS, "Accepted");
        });
        cases.put("GatewayObservedGenerationBump", s -> {
            s.allValid();
            s.patch("Gateway", s.only("Gateway"), ADD_LISTENER);
            s.allValid();
        });
        cases.put("GatewayModifyListeners", s -> {
            String growing = "gateway-add-listener";
            String shrinking = "gateway-remove-listener";
            s.allValid();
            Client kept = s.tls(growing);
            Client removed = s.tls(shrinking);
            removed.expect("secure.test.com/ -> infra-backend-v1");
            s.patch("Gateway", growing, ADD_LISTENER);
            s.patch("Gateway", shrinking, "[ { op: remove, path: /spec/listeners/0 } ]");
            s.allValid();
            s.listener(growing, "https", 1);
            s.listener(growing, "added", 1);
            s.listener(shrinking, "http", 1);
            kept.expect("secure.test.com/ -> infra-backend-v1");
            s.http(growing).expect("added.test/ -> infra-backend-v1");
            s.http(shrinking).expect("/ -> infra-backend-v1");
            removed.expectRefusal("secure.test.com");
        });
    }
}
