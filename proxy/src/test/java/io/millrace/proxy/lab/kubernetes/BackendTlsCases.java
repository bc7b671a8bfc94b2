package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import io.millrace.proxy.testing.tls.Certificates;
import java.util.List;
import java.util.Map;

/** The cases about BackendTLSPolicies. */
final class BackendTlsCases {
    private static final String GATEWAY = "same-namespace";

    /** A failed handshake. A policy that cannot be applied gives 500. */
    private static final String REFUSED = "502|503";

    private BackendTlsCases() {}

    static void addTo(Map<String, Case> cases) {
        cases.put("BackendTLSPolicy", BackendTlsCases::verifiesAndFollowsItsCa);
        cases.put("BackendTLSPolicySANValidation", s -> {
            accepted(s, s.names("BackendTLSPolicy"));
            for (String path : List.of("san-dns", "san-uri", "multiple-sans")) {
                expect(s, "-" + path + " -> tls-backend sni:abc.example.com");
            }
            for (String path : List.of("san-dns-mismatch", "san-uri-mismatch", "multiple-mismatch-sans")) {
                expect(s, "-" + path + " -> " + REFUSED);
            }
        });
        cases.put("BackendTLSPolicyConflictResolution", s -> {
            for (String section : List.of("with", "without")) {
                String name = "conflicted-" + section + "-section-name";
                accepted(s, List.of(name + "-1", "not-" + name));
                s.policy(name + "-2", GATEWAY, "Accepted=False/Conflicted");
                expect(s, "-" + name + " -> tls-backend sni:other.example.com");
            }
            expect(s, "-not-conflicted-with-section-name -> tls-backend sni:other.example.com");
            expect(s, "-not-conflicted-without-section-name -> tls-backend sni:abc.example.com");
        });
        cases.put("BackendTLSPolicyInvalidCACertificateRef", s -> invalid(s, "InvalidCACertificateRef"));
        cases.put("BackendTLSPolicyInvalidKind", s -> invalid(s, "InvalidKind"));
        cases.put("BackendTLSPolicyObservedGenerationBump", s -> {
            accepted(s, s.names("BackendTLSPolicy"));
            s.patch(
                    "BackendTLSPolicy",
                    s.only("BackendTLSPolicy"),
                    "spec: { validation: { hostname: next.example.com } }");
            accepted(s, s.names("BackendTLSPolicy"));
        });
    }

    private static void verifiesAndFollowsItsCa(Scenario s) throws Exception {
        s.allValid();
        accepted(s, s.names("BackendTLSPolicy"));
        s.policy("normative-test", "same-namespace-with-https-listener", "Accepted");
        expect(s, " -> tls-backend sni:abc.example.com");
        s.tls("same-namespace-with-https-listener")
                .expect("https-listener.org/backendtlspolicy -> tls-backend sni:abc.example.com");
        expect(s, "-host-mismatch -> " + REFUSED);
        expect(s, "-cert-mismatch -> " + REFUSED);

        s.patch(
                "BackendTLSPolicy",
                "reconcile-test",
                "[ { op: replace, path: /spec/validation/caCertificateRefs/0/name, value: rotated } ]");
        s.add("{ apiVersion: v1, kind: ConfigMap, metadata: { name: rotated }, data: { ca.crt: junk } }");
        s.policy("reconcile-test", GATEWAY, "Accepted=False/NoValidCACertificate");
        expect(s, "-reconcile-test -> 500");
        s.add(Manifests.caConfigMap("rotated", Certificates.authority()));
        accepted(s, List.of("reconcile-test"));
        expect(s, "-reconcile-test -> tls-backend");

        s.add("""
                { apiVersion: gateway.networking.k8s.io/v1, kind: GRPCRoute, metadata: { name: over-tls },
                  spec: { parentRefs: [ { name: same-namespace } ], hostnames: [ grpc.test ],
                    rules: [ { backendRefs: [ { name: backendtlspolicy-test, port: 443 } ] } ] } }
                """);
        s.route("over-tls", "Accepted", "ResolvedRefs");
        GrpcClient.expect(s.http(GATEWAY), "grpc.test/Echo -> tls-backend");
    }

    private static void accepted(Scenario s, List<String> policies) throws Exception {
        for (String name : policies) {
            s.policy(name, GATEWAY, "Accepted", "ResolvedRefs");
        }
    }

    private static void invalid(Scenario s, String reason) throws Exception {
        s.allValid();
        for (String name : s.names("BackendTLSPolicy")) {
            s.policy(name, GATEWAY, "Accepted=False/NoValidCACertificate", "ResolvedRefs=False/" + reason);
            expect(s, "-" + name + " -> 500");
        }
    }

    /** The Services are new, so their EndpointSlices can follow the status. */
    private static void expect(Scenario s, String endOfLine) throws Exception {
        Client client = s.http(GATEWAY);
        eventually(() -> client.expect("abc.example.com/backendtlspolicy" + endOfLine));
    }
}
