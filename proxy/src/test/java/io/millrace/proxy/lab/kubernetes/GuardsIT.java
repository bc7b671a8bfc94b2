package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The guards of one namespace against another, with the chart's configuration and a heap that unused Secrets would fill. */
@Tag("kubernetes")
@ExtendWith(OwnNetwork.class)
@EnabledIfEnvironmentVariable(
        named = GatewayApiFiles.VARIABLE,
        matches = ".+",
        disabledReason = GatewayApiFiles.MISSING)
class GuardsIT {
    private static final String PREFIX = "nginx.ingress.kubernetes.io/";
    private static final String GUARD = PREFIX + "allowlist-source-range: 192.0.2.1";
    private static final String TAKEOVER = """
            apiVersion: gateway.networking.k8s.io/v1
            kind: Gateway
            metadata: { name: edge }
            spec:
              gatewayClassName: millrace
              listeners:
                - { name: bank, port: 443, protocol: HTTPS, hostname: bank.test, tls: { certificateRefs: [ { name: certificate } ] } }
                - { name: rest, port: 443, protocol: HTTPS, tls: { certificateRefs: [ { name: certificate } ] } }
            ---
            apiVersion: gateway.networking.k8s.io/v1
            kind: HTTPRoute
            metadata: { name: all }
            spec:
              parentRefs: [ { name: edge } ]
              hostnames: [ bank.test, guest.test ]
              rules: [ { backendRefs: [ { name: guest, port: 80 } ] } ]
            """;

    @TempDir
    static Path directory;

    @BeforeEach
    void skipWithoutPrograms() {
        LabCluster.skipWithoutPrograms();
    }

    @Test
    void guardsHostsAndCertificatesHold() throws Exception {
        LabCluster cluster = LabCluster.start(directory);
        ApiServer api = cluster.api();
        GatewayApiFiles.installCrds(api);
        addUnusedSecrets(api);
        X509Bundle own = Certificates.ecdsa("bank.test", "public.test", "guest.test");
        for (String name : List.of("shop", "guest")) {
            api.createNamespace(name);
            api.apply(name, Shop.app(name, 1));
            api.apply(
                    name,
                    Manifests.tlsSecret(
                            "certificate", name.equals("shop") ? own : Certificates.ecdsa("bank.test", "guest.test")));
        }
        api.apply("shop", AuthTlsIT.secret(Certificates.newAuthority("clients"), ""));
        List.of(
                        ingress("bank", 1, "Prefix /", GUARD),
                        ingress("public", 1, "Prefix /public", ""),
                        ingress("mtls", 1, "Prefix /", PREFIX + "auth-tls-secret: shop/clients"),
                        ingress("mtls", 2, "Prefix /api", ""),
                        ingress(
                                "snippet",
                                1,
                                "Prefix /other",
                                PREFIX + "server-snippet: 'location /metrics { deny all; }'"),
                        ingress("snippet", 2, "Prefix /", ""),
                        ingress("regex", 1, "ImplementationSpecific /?(.*)", PREFIX + "use-regex: 'true'"),
                        ingress("regex", 2, "Prefix /admin", GUARD),
                        ingress("types", 1, "ImplementationSpecific /admin", ""),
                        ingress("types", 2, "Prefix /admin", GUARD))
                .forEach(each -> api.apply("shop", each));
        cluster.awaitRollouts();
        cluster.install("{ replicas: 1, jvmOptions: -Xmx96m }");

        ChartPod pod = cluster.kubelet().proxies().get(0);
        pod.https().expectCertificate("bank.test", own);
        pod.http().expect("""
                mtls.test/api -> 400
                snippet.test/metrics -> 403
                regex.test/admin/users -> 403
                regex.test/ -> shop
                types.test/admin/users -> 403
                types.test/adminx -> shop
                public.test/public/..%2fadmin -> 404|400
                public.test/public//../admin -> 404|400
                public.test/public/a%2Fb//c -> shop
                """);

        api.apply("guest", TAKEOVER);
        eventually(() -> pod.https().expect("guest.test/ -> guest"));
        pod.https().expect("bank.test/ -> 403");
        pod.https().expectCertificate("bank.test", own);
        eventually(() -> assertThat(api.get("/api/v1/namespaces/guest/events").toString())
                .contains("certificate for bank.test is ignored", "on bank.test it gets no request"));
        assertThat(api.get("/api/v1/namespaces/shop/events").toString()).doesNotContain("does not exist");
    }

    /** Each namespace has smaller ones, which fill what the ones before it leave. */
    private static void addUnusedSecrets(ApiServer api) throws Exception {
        for (int namespace = 0, bytes = 500_000; namespace < 8; namespace++, bytes /= 3) {
            api.createNamespace("a" + namespace);
            for (int n = 0; n < 16; n++) {
                api.apply(
                        "a" + namespace,
                        "{ apiVersion: v1, kind: Secret, metadata: { name: s%d }, stringData: { tls.crt: %s } }"
                                .formatted(n, "x".repeat(bytes)));
            }
        }
    }

    private static String ingress(String host, int number, String typeAndPath, String annotations) {
        return Shop.ingress(host, "shop", annotations)
                .replace("name: " + host + "\n", "name: " + host + number + "\n")
                .replace("path: /, pathType: Prefix", "pathType: " + typeAndPath.replace(" ", ", path: '") + "'");
    }
}
