package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;

import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** The Gateway API's CRDs and test manifests, which are not part of this project. See KUBERNETES-TESTS.md. */
final class GatewayApiFiles {
    static final String VARIABLE = "MILLRACE_GATEWAY_API";
    static final String MISSING =
            VARIABLE + " is not set (expected: a directory with the Gateway API's CRDs and manifests)";

    private GatewayApiFiles() {}

    /** The manifests of each case, by group and name. */
    static JsonNode index() throws IOException {
        return read("index.yaml").get(0);
    }

    static List<JsonNode> read(String file) throws IOException {
        return Manifests.parse(Files.readString(Path.of(System.getenv(VARIABLE), file))
                .replace("{GATEWAY_CLASS_NAME}", LabCluster.CLASS)
                .replace("{GATEWAY_CONTROLLER_NAME}", LabCluster.CONTROLLER));
    }

    static List<JsonNode> ofCase(String name) throws IOException {
        List<JsonNode> objects = new ArrayList<>();
        for (JsonNode file : index().findValue(name)) {
            objects.addAll(read("conformance/" + file.asString()));
        }
        return objects;
    }

    /** Creates the Secrets and ConfigMaps that the manifests name but do not contain. */
    static void installSecrets(ApiClient api) {
        api.apply(Scenario.INFRA, Manifests.tlsSecret("tls-validity-checks-certificate", Scenario.CERTIFICATE));
        api.apply(Scenario.INFRA, Manifests.tlsSecret("tls-terminate-checks-certificate", Scenario.CERTIFICATE));
        api.apply(Scenario.INFRA, Manifests.caConfigMap("tls-checks-ca-certificate", Certificates.authority()));
        api.apply(
                Scenario.INFRA, Manifests.caConfigMap("mismatch-ca-certificate", Certificates.newAuthority("unused")));
        api.apply("gateway-conformance-web-backend", Manifests.tlsSecret("certificate", Scenario.FOREIGN_CERTIFICATE));
    }

    static void installCrds(ApiClient api) throws Exception {
        for (String resource : List.of(
                "gatewayclasses",
                "gateways",
                "httproutes",
                "grpcroutes",
                "tlsroutes",
                "tcproutes",
                "udproutes",
                "backendtlspolicies",
                "referencegrants")) {
            api.apply(
                    "",
                    read("crds/gateway.networking.k8s.io_" + resource + ".yaml").get(0));
            eventually(() -> api.get("/apis/gateway.networking.k8s.io/v1/" + resource));
        }
    }
}
