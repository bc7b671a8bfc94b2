package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.object;
import static io.millrace.proxy.feature.kubernetes.Manifests.secret;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.withSpec;

import io.millrace.proxy.feature.kubernetes.ingress.Ingresses;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Manifests for the namespaces bank, guest and infra. Each has the Service app and the Secret tls. An empty host means none. */
final class Tenants {
    static final String GUARD = "allowlist-source-range=10.0.0.0/8";

    private static final Map<String, X509Bundle> CERTIFICATES = Stream.of("bank", "guest", "infra", "default")
            .collect(Collectors.toMap(name -> name, name -> Certificates.ecdsa(name + ".test")));

    private Tenants() {}

    static TestCluster cluster(long objectBytes) {
        TestCluster cluster = new TestCluster("", "default-certificate: default/tls", objectBytes)
                .apply(Ingresses.CLASS, Manifests.CLASS);
        CERTIFICATES.forEach((name, bundle) -> cluster.apply(service(name + "/app"), secret(name + "/tls", bundle)));
        return cluster;
    }

    /** The Secret {@code clients}, whose CA is the namespace's {@link #certificate}. */
    static String clientCa(String namespace) {
        return Ingresses.secret(
                namespace + "/clients", "ca.crt", CERTIFICATES.get(namespace).getCertificatePEM());
    }

    static X509Certificate certificate(String namespace) {
        return CERTIFICATES.get(namespace).getCertificate();
    }

    static String externalName(String service, String target) {
        return service(service).replace("spec: {", "spec: { type: ExternalName, externalName: '" + target + "',");
    }

    static String secureIngress(String name, String host, String annotations, String path) {
        return withSpec("tls: [ { secretName: tls } ]", ingress(name, host, annotations, "Prefix " + path + " app"));
    }

    /** The Gateway edge, with an HTTPS listener for each host that admits every namespace. */
    static String edge(String namespace, String... hosts) {
        return gateway(
                namespace + "/edge",
                Stream.of(hosts)
                        .distinct()
                        .map(host ->
                                "{ name: 'on%s', port: 443, protocol: HTTPS, tls: { certificateRefs: [ { name: tls } ] }, allowedRoutes: { namespaces: { from: All } }, %s }"
                                        .formatted(host, host.isEmpty() ? "" : "hostname: '" + host + "'"))
                        .collect(Collectors.joining(", ")));
    }

    /** For the Gateway edge of each namespace. A GRPCRoute matches every path. */
    static String route(String kind, String name, String host, String path) {
        return object(kind, name, """
                spec: { parentRefs: [ { name: edge, namespace: infra }, { name: edge, namespace: guest }, { name: edge, namespace: bank } ],
                  hostnames: [ %s ], rules: [ { matches: [ { %s } ], backendRefs: [ { name: app, port: 80 } ] } ] }""".formatted(
                        host.isEmpty() ? "" : "'" + host + "'",
                        kind.equals("HTTPRoute") ? "path: { value: " + path + " }" : ""));
    }
}
