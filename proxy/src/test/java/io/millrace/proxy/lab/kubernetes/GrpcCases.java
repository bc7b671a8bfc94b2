package io.millrace.proxy.lab.kubernetes;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import java.util.Map;

/** The cases about GRPCRoutes. */
final class GrpcCases {
    private GrpcCases() {}

    static void addTo(Map<String, Case> cases) {
        Case methods = replies("same-namespace", """
                /Echo -> grpc-infra-backend-v1
                /EchoTwo -> grpc-infra-backend-v2
                /EchoOther -> UNIMPLEMENTED
                """);
        cases.put("GRPCExactMethodMatching", methods);
        cases.put("GRPCRouteNamedRule", methods);
        cases.put("GRPCRouteHeaderMatching", replies("same-namespace", """
                /Echo version:one -> grpc-infra-backend-v1
                /Echo version:two -> grpc-infra-backend-v2
                /Echo version:two color:orange -> grpc-infra-backend-v1
                /Echo version:two color:green -> grpc-infra-backend-v2
                /Echo color:blue -> grpc-infra-backend-v1
                /Echo color:green -> grpc-infra-backend-v1
                /Echo color:red -> grpc-infra-backend-v2
                /Echo color:yellow -> grpc-infra-backend-v2
                /Echo color:orange -> UNIMPLEMENTED
                /Echo -> UNIMPLEMENTED
                """));
        cases.put("GRPCRouteListenerHostnameMatching", replies("grpcroute-listener-hostname-matching", """
                bar.com/Echo -> grpc-infra-backend-v1
                foo.bar.com/Echo -> grpc-infra-backend-v2
                a.bar.com/Echo -> grpc-infra-backend-v3
                a.b.foo.com/Echo -> grpc-infra-backend-v3
                foo.com/Echo -> UNIMPLEMENTED
                """));
        cases.put("GRPCRouteWeight", s -> {
            s.allValid();
            try (GrpcClient client = new GrpcClient(s.http("same-namespace"))) {
                Scenario.assertSeventyToThirty(
                        () -> client.call("/Echo"), "grpc-infra-backend-v1", "grpc-infra-backend-v2");
                s.patch(
                        "Route",
                        s.only("Route"),
                        "[ { op: replace, path: /spec/rules/0/backendRefs/1/name, value: missing } ]");
                s.route(s.only("Route"), "Accepted", "ResolvedRefs=False/BackendNotFound");
                Scenario.assertSeventyToThirty(() -> client.call("/Echo"), "grpc-infra-backend-v1", "UNAVAILABLE");
            }
        });
    }

    private static Case replies(String gateway, String table) {
        return s -> {
            s.allValid();
            GrpcClient.expect(s.http(gateway), table);
        };
    }
}
