package io.millrace.bench.compare.kubernetes;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** An etcd and a kube-apiserver with one Gateway and numbered sites: an HTTPRoute, a Service and an EndpointSlice each. */
@NullMarked
final class Cluster {

    static final String URL = "https://127.0.0.1:6443";
    static final String POD_NETWORK = "10.244.0.1/16";
    static final int POD_PORT = 9000;
    static final int GATEWAY_PORT = 8080;

    private static final String GATEWAY_API = "/apis/gateway.networking.k8s.io/v1/";
    private static final String ROUTES = GATEWAY_API + "namespaces/default/httproutes";
    private static final String SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
    private static final String MERGE = "application/merge-patch+json";
    private static final ObjectMapper JSON = new ObjectMapper();

    interface SiteTask {
        void run(int site) throws Exception;
    }

    private final String token = UUID.randomUUID().toString();
    private final HttpClient http;

    Cluster(Programs programs, Path crds) throws Exception {
        X509Bundle bundle = new CertificateBuilder()
                .ecp256()
                .subject("CN=apiserver")
                .addSanIpAddress("127.0.0.1")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        Files.writeString(programs.directory.resolve("api.pem"), bundle.getCertificatePEM());
        Files.writeString(programs.directory.resolve("api.key"), bundle.getPrivateKeyPEM());
        Files.writeString(programs.directory.resolve("token"), token);
        Files.writeString(programs.directory.resolve("users.csv"), token + ",admin,admin,system:masters\n");
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, new TrustManager[] {bundle.toTrustManager()}, null);
        http = HttpClient.newBuilder()
                .sslContext(tls)
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY)
                .build();

        programs.start(Programs.installed("etcd", "etcd"), "--data-dir=etcd --unsafe-no-fsync --log-level=error");
        programs.start(Programs.installed("kubernetes-server", "kube-apiserver"), """
                --etcd-servers=http://127.0.0.1:2379 --advertise-address=127.0.0.1 --bind-address=127.0.0.1
                --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24 --enable-priority-and-fairness=false
                --tls-cert-file=api.pem --tls-private-key-file=api.key --token-auth-file=users.csv
                --service-account-issuer=https://bench.test --service-account-key-file=api.pem
                --service-account-signing-key-file=api.key
                """);
        programs.await(
                "the API server", 200, () -> get("/api/v1/namespaces/default").isObject());
        for (String kind : List.of(
                "gatewayclasses",
                "gateways",
                "httproutes",
                "grpcroutes",
                "tlsroutes",
                "referencegrants",
                "backendtlspolicies")) {
            apply(
                    "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/" + kind + ".gateway.networking.k8s.io",
                    Files.readString(crds.resolve("gateway.networking.k8s.io_" + kind + ".yaml")));
            programs.await(kind, 200, () -> get(GATEWAY_API + kind).isObject());
        }
    }

    static String host(int site) {
        return "s" + site + ".bench.test";
    }

    static String pod(int number) {
        return "10.244." + (1 + number / 250) + "." + (1 + number % 250);
    }

    void giveGatewayTo(String className, String controller) throws Exception {
        apply(GATEWAY_API + "gatewayclasses/" + className, """
                apiVersion: gateway.networking.k8s.io/v1
                kind: GatewayClass
                metadata: { name: %s }
                spec: { controllerName: %s }
                """.formatted(className, controller));
        apply(GATEWAY_API + "namespaces/default/gateways/edge", """
                apiVersion: gateway.networking.k8s.io/v1
                kind: Gateway
                metadata: { name: edge }
                spec: { gatewayClassName: %s, listeners: [ { name: web, protocol: HTTP, port: %d } ] }
                """.formatted(className, GATEWAY_PORT));
    }

    /** It is headless, which spares the API server an IPAddress object. Both contenders connect to the pods anyway. */
    void addService(int site) throws Exception {
        call("POST", "/api/v1/namespaces/default/services", "application/json", """
                { "metadata": { "name": "s%d" },
                  "spec": { "clusterIP": "None", "ports": [ { "name": "http", "port": 80 } ] } }
                """.formatted(site));
        call("POST", SLICES, "application/json", """
                { "metadata": { "name": "s%d", "labels": { "kubernetes.io/service-name": "s%d" } },
                  "addressType": "IPv4", "ports": [ { "name": "http", "port": %d } ], %s }
                """.formatted(site, site, POD_PORT, endpoints(site)));
    }

    void replacePod(int site, int pod) throws Exception {
        call("PATCH", SLICES + "/s" + site, MERGE, "{" + endpoints(pod) + "}");
    }

    private static String endpoints(int pod) {
        return """
                "endpoints": [ { "addresses": [ "%s" ], "conditions": { "ready": true, "serving": true } } ]
                """.formatted(pod(pod));
    }

    void addRoute(int site) throws Exception {
        call("POST", ROUTES, "application/json", """
                { "apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": { "name": "s%d" },
                  "spec": { "parentRefs": [ { "name": "edge" } ], "hostnames": [ "%s" ],
                    "rules": [ { "backendRefs": [ { "name": "s%d", "port": 80 } ] } ] } }
                """.formatted(site, host(site), site));
    }

    void removeRoute(int site) throws Exception {
        call("DELETE", ROUTES + "/s" + site, "application/json", "");
    }

    JsonNode status(int site) throws Exception {
        return get(ROUTES + "/s" + site).path("status");
    }

    void setStatus(int site, JsonNode status) throws Exception {
        call("PATCH", ROUTES + "/s" + site + "/status", MERGE, "{\"status\":" + status + "}");
    }

    /** Rises with each write to any object. */
    long revision() throws Exception {
        return get("/api/v1/namespaces?limit=1").at("/metadata/resourceVersion").asLong(0);
    }

    static void forSites(int from, int to, SiteTask task) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            List<Callable<Integer>> calls = IntStream.range(from, to)
                    .<Callable<Integer>>mapToObj(site -> () -> {
                        task.run(site);
                        return site;
                    })
                    .toList();
            for (Future<Integer> each : threads.invokeAll(calls)) {
                each.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private void apply(String path, String yaml) throws Exception {
        call("PATCH", path + "?fieldManager=bench", "application/apply-patch+yaml", yaml);
    }

    private JsonNode get(String path) throws Exception {
        return JSON.readTree(call("GET", path, "application/json", ""));
    }

    private String call(String method, String path, String type, String body) throws Exception {
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(URI.create(URL + path))
                        .timeout(Duration.ofMinutes(1))
                        .headers("Authorization", "Bearer " + token, "Content-Type", type)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() >= 300) {
            throw new IOException(method + " " + path + ": " + response.body());
        }
        return response.body();
    }
}
