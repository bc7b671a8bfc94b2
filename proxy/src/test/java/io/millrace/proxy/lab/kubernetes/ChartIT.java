package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.NullNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/** What {@code helm template} renders and refuses. */
@Tag("kubernetes")
class ChartIT {
    private static final Path MANUAL = Path.of("../docs/kubernetes/KUBERNETES.md");

    @TempDir
    private Path directory;

    @Test
    void theChartAndItsImageHaveTheVersionOfTheProject() throws Exception {
        String version = between(Path.of("../pom.xml"), "<version>", "</version>");

        assertThat(Helm.CHART.resolve("Chart.yaml")).content().contains("\nversion: " + version + "\n");
        assertThat(render("").get("Deployment/edge").findValuesAsString("image"))
                .containsExactly(Helm.IMAGE + ":" + version);
    }

    @Test
    void theValuesAndTheSecretOfTheManualPassTheCheck() throws Exception {
        Map<String, JsonNode> objects = render(
                between(MANUAL.resolveSibling("CHART-VALUES.md"), "<<'EOF'\n", "EOF") + "existingSecret: edge-keys");

        assertThat(objects).doesNotContainKeys("Secret/edge", "GatewayClass/millrace");
        assertThat(objects.get("Deployment/edge").findValuesAsString("secretName"))
                .containsExactly("edge-keys");
        assertThat(objects.get("Service/edge").findValuesAsString("port")).containsExactly("80", "443", "8443");
        assertThat(config(objects).at("/kubernetes/pool-defaults/overload").asString())
                .isEqualTo("on");
        check(objects, "10.0.0.1");
    }

    @Test
    void commandsInAPodReadTheTokensOfTheNode() throws Exception {
        Map<String, JsonNode> objects = render("");
        JsonNode variables = objects.get("Deployment/edge").findValue("env");

        assertThat(Manifests.find(variables, "/name", "MILLRACE_TOKEN_FILE")
                        .get("value")
                        .asString())
                .isEqualTo(config(objects).at("/admin/token-file").asString());
    }

    @Test
    void theOperatorsTokenFileReplacesThatOfTheChart() throws Exception {
        JsonNode variables = render("env: [ { name: MILLRACE_TOKEN_FILE, value: /own } ]")
                .get("Deployment/edge")
                .findValue("env");

        assertThat(variables.findValuesAsString("name")).containsOnlyOnce("MILLRACE_TOKEN_FILE");
        assertThat(variables.findValuesAsString("value")).contains("/own");
    }

    @Test
    void extraConfigurationIsMergedAndIpv6IsBracketed() throws Exception {
        Map<String, JsonNode> objects = render("""
                ipFamilies: [ IPv6, IPv4 ]
                sharedLogins: [ "http://a.b.svc/c", { url: "https://sso.test/c", service: "http://a.b.svc:81" } ]
                listeners: { secure: { tls: { hsts: "on" }, buffering: { response: "off" }, path-form: decoded } }
                config:
                  node: { memory-budget: 16000000 }
                  kubernetes: { pool-defaults: { overload: off } }
                  listeners: [ { name: db, bind: 5432, protocol: tcp, pool: db } ]
                  pools: [ { name: db, endpoints: [ "127.0.0.1:9" ] } ]
                """);

        assertThat(config(objects).get("listeners").findValuesAsString("bind"))
                .containsExactly("[::]:80", "[::]:443", "5432");
        assertThat(config(objects).at("/kubernetes/pool-defaults/overload").asString())
                .isEqualTo("false");
        assertThat(config(objects).at("/kubernetes/ingress/shared-logins").findValuesAsString("url"))
                .containsExactly("http://a.b.svc/c", "https://sso.test/c");
        check(objects, "2001:db8::1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\"b\\ <é> #c\n---\nkind: {{ fail \"x\" }} ${HOME}\n", "0123", "null"})
    void valuesStayText(String text) throws Exception {
        Map<String, JsonNode> objects = render("""
                class: { name: "123" }
                podAnnotations: { sample: %1$s }
                nodeSelector: { sample: %1$s }
                service: { annotations: { sample: %1$s } }
                listeners: { web: { request-headers: { set: { sample: %1$s } } } }
                """.formatted(new StringNode(text)));

        assertThat(Stream.of(objects.get("Deployment/edge"), objects.get("Service/edge"), config(objects))
                        .flatMap(object -> object.findValues("sample").stream())
                        .map(JsonNode::stringValue))
                .hasSize(4)
                .containsOnly(text);
        assertThat(objects.get("IngressClass/123").at("/metadata/name").stringValue())
                .isEqualTo("123");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            replica: 3                                              | replica
            class: { name: "a b" }                                  | name
            service: { extraPorts: [ { name: a, port: 70000 } ] }   | port
            service: { extraPorts: [ { name: a, port: 9900 } ] }    | would expose the admin API
            service: { targetPorts: { https: 7946 } }               | would expose the admin API
            service: { targetPorts: { http: admin } }               | targetPorts
            userId: 0                                               | userId
            image: { digest: latest }                               | digest
            fullnameOverride: "a b"                                 | fullnameOverride
            config: { kubernetes: { class: other } }                | set class.name
            config: { node: { shutdown-grace: 5m } }                | set shutdown.graceSeconds
            env: [ { name: MILLRACE_JVM_OPTS, value: -Xss1m } ]     | set jvmOptions
            listeners: { web: { bind: 8080 } }                      | add a listener to config.listeners
            """)
    void aMistakeIsRefused(String values, String message) throws Exception {
        Shell.Result result = new Helm(directory).attempt("template", values);

        assertThat(result.exit()).isNotZero();
        assertThat(result.output()).contains(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            resources: { limits: { memory: 512Mi } }      | -XX:MaxRAMPercentage=45 -XX:MaxDirectMemorySize=128m
            resources: { limits: { memory: 1.5G } }       | -XX:MaxRAMPercentage=60 -XX:MaxDirectMemorySize=357m
            resources: { limits: { memory: 4294967296 } } | -XX:MaxRAMPercentage=60 -XX:MaxDirectMemorySize=1024m
            resources: { limits: null }                   | ''
            jvmOptions: -Xss1m                            | -XX:MaxRAMPercentage=60 -XX:MaxDirectMemorySize=256m -Xss1m
            """)
    void theHeapAndTheDirectMemoryFollowTheLimit(String values, String options) throws Exception {
        JsonNode variables = render(values).get("Deployment/edge").findValue("env");

        assertThat(variables.values())
                .filteredOn(variable -> variable.get("name").asString().equals("MILLRACE_JVM_OPTS"))
                .map(variable -> variable.get("value").asString())
                .containsExactly(options);
    }

    @Test
    void anotherConfigurationGetsAnotherConfigMap() throws Exception {
        assertThat(render("shutdown: { delaySeconds: 1 }").keySet())
                .filteredOn(name -> name.startsWith("ConfigMap/"))
                .hasSize(1)
                .doesNotContainAnyElementsOf(render("").keySet());
    }

    @Test
    void theOperatorsHeaderEditsFollowThoseThatReplaceTheClientsHeaders() throws Exception {
        Map<String, JsonNode> objects = render("""
                listeners:
                  web: { request-headers: { set: { X-Real-IP: one } } }
                  secure: { request-headers: [ { set: { X-Real-IP: two } } ] }
                """);

        assertThat(config(objects).findValuesAsString("X-Real-IP"))
                .containsExactly("%{real_client}", "one", "%{real_client}", "two");
        check(objects, "10.0.0.1");
    }

    @Test
    void pathsAreDecodedUnlessAListenerSetsAnotherForm() throws Exception {
        assertThat(config(render("listeners: { secure: { path-form: normalized } }"))
                        .findValuesAsString("path-form"))
                .containsExactly("decoded", "normalized");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            replicas: null                            | Deployment/edge | replicas        | ''
            replicas: 0                               | Deployment/edge | replicas        | 0
            userId: 1000660000                        | Deployment/edge | fsGroup         | 1000660000
            userId: auto                              | Deployment/edge | runAsUser       | ''
            userId: null                              | Deployment/edge | fsGroup         | 10001
            hostPorts: { http: null, https: 8443 }    | Deployment/edge | hostPort        | 8443
            hostPorts: { http: 80 }                   | Deployment/edge | maxUnavailable  | 1
            service: { targetPorts: { https: http } } | Service/edge    | targetPort      | 80 80
            """)
    void aValueSetsItsField(String values, String object, String field, String expected) throws Exception {
        assertThat(String.join(" ", render(values).get(object).findValuesAsString(field)))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            replicas: 2                                             | ''
            replicas: auto                                          | off
            replicas: null                                          | off
            { replicas: auto, config: { node: { warm-up: "on" } } } | on
            """)
    void podsOfAnAutoscalerDoNotWarmUpUnlessAsked(String values, String mode) throws Exception {
        assertThat(config(render(values)).at("/node/warm-up").asString("")).isEqualTo(mode);
    }

    @Test
    void aDigestFollowsTheTag() throws Exception {
        String digest = "sha256:" + "0a".repeat(32);

        assertThat(render("image: { tag: a, digest: '" + digest + "' }")
                        .get("Deployment/edge")
                        .findValuesAsString("image"))
                .containsExactly(Helm.IMAGE + ":a@" + digest);
    }

    @Test
    void nullMeansTheSameAsAnEmptyValue() throws Exception {
        ObjectNode values = (ObjectNode) Manifests.parse(Files.readString(Helm.CHART.resolve("values.yaml")))
                .get(0);
        replaceEmptyWithNull(values);
        values.put("existingSecret", "keys").withObject("/image").put("repository", Helm.IMAGE);
        Map<String, JsonNode> expected = render("existingSecret: keys");

        assertThat(render(values.toString())).isEqualTo(expected);
        assertThat(renderParent("{ b: { enabled: false }, a: " + values + " }")).isEqualTo(expected);
    }

    private static void replaceEmptyWithNull(JsonNode values) {
        for (Map.Entry<String, JsonNode> entry : values.properties()) {
            if (entry.getValue().isEmpty() && entry.getValue().asString("").isEmpty()) {
                entry.setValue(NullNode.instance);
            }
            replaceEmptyWithNull(entry.getValue());
        }
    }

    @Test
    void twoAliasesInOneReleaseShareNoNameAndNoPod() throws Exception {
        Map<String, JsonNode> objects = renderParent("""
                global: { team: shop }
                a: { enabled: true, image: { repository: a }, class: { name: a }, nameOverride: public, replicas: auto }
                b: { enabled: true, image: { repository: b }, class: { name: b }, fullnameOverride: internal }
                """);

        assertThat(objects.toString()).doesNotContainPattern("\\bedge\\b(?!-public)");
        assertThat(objects.get("Deployment/edge-public").findValues("replicas")).isEmpty();
        assertThat(objects.get("Service/edge-public").findValue("selector"))
                .isNotEqualTo(objects.get("Service/internal").findValue("selector"));
    }

    /** Renders a chart that depends on this one twice, as {@code a} and {@code b}. */
    private Map<String, JsonNode> renderParent(String values) throws Exception {
        Path parent = directory.resolve("parent");
        Shell.HOST.run("cp -r \"$1\" \"$2\"", Helm.CHART, Files.createDirectories(parent.resolve("charts")));
        Files.writeString(parent.resolve("Chart.yaml"), """
                apiVersion: v2
                name: parent
                version: 1.0.0
                dependencies:
                  - { name: millrace, version: "*", alias: a, condition: a.enabled }
                  - { name: millrace, version: "*", alias: b, condition: b.enabled }
                """);
        return byName(new Helm(directory, parent).run("template", values));
    }

    private Map<String, JsonNode> render(String values) throws Exception {
        return byName(new Helm(directory).run("template", values));
    }

    private static Map<String, JsonNode> byName(String manifests) {
        return Manifests.parse(manifests).stream()
                .collect(Collectors.toMap(
                        object -> Manifests.kind(object) + "/" + Manifests.name(object), object -> object));
    }

    private static String file(Map<String, JsonNode> objects) {
        String name = objects.get("Deployment/edge")
                .findValue("configMap")
                .get("name")
                .asString();
        return objects.get("ConfigMap/" + name).at("/data/millrace.yaml").asString();
    }

    private static JsonNode config(Map<String, JsonNode> objects) {
        return Manifests.parse(file(objects)).get(0);
    }

    /** Runs {@code millrace check}, with no network and the Secret that the manual's commands make. */
    private void check(Map<String, JsonNode> objects, String podAddress) throws Exception {
        Files.writeString(directory.resolve("millrace.yaml"), file(objects));
        String output = Shell.HOST
                .through("unshare", "-rnm")
                .run(
                        """
                mount -n -t tmpfs tmpfs /run
                mkdir -p /run/secrets/kubernetes.io/serviceaccount
                cd /run/secrets
                umask 077
                mkdir %s
                mv secret millrace
                cp millrace/ca.crt kubernetes.io/serviceaccount
                echo millrace | tee kubernetes.io/serviceaccount/token >kubernetes.io/serviceaccount/namespace
                KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=443 POD_NAME=edge-1 POD_IP=$1 \
                    MILLRACE_JVM_OPTS=$2 "$3" check "$4/millrace.yaml"
                """.formatted(between(MANUAL, "mkdir", "kubectl")),
                        podAddress,
                        MillraceProgram.QUICK_START,
                        Path.of("../bin/millrace").toAbsolutePath(),
                        directory);
        assertThat(output).doesNotContain("warning");
    }

    private static String between(Path file, String before, String after) throws IOException {
        String text = Files.readString(file);
        int start = text.indexOf(before) + before.length();
        return text.substring(start, text.indexOf(after, start));
    }
}
