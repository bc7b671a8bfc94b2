package io.millrace.proxy.lab.discovery;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A stand-in for a kubelet, which runs a pod of the example's Deployment as a process. The pod has its own network
 * namespace on a bridge, the Deployment's variables, and the Secret and the ServiceAccount at their paths.
 */
final class ExamplePod {
    static final String GATEWAY = "10.2.0.1";

    private static final String SANDBOX = """
            name=$1 address=$2 gateway=$3 account=$4 secret=$5 secret_path=$6
            shift 6
            ip link add eth0 type veth peer name "$name" netns $PPID
            nsenter -t $PPID -n ip link set "$name" master pods up
            ip link set lo up
            ip link set eth0 up
            ip address add "$address/24" dev eth0
            ip route add default via "$gateway"
            mount -n -t tmpfs tmpfs /var/run
            mkdir -p /var/run/secrets/kubernetes.io "$secret_path"
            cp -R "$account" /var/run/secrets/kubernetes.io/serviceaccount
            install -m 0440 "$secret"/* "$secret_path"
            exec env -i PATH="$PATH" "$@"
            """;

    private final KubernetesApi api;
    private final JsonNode container;
    private final Path directory;
    private final String name;
    private final String address;

    /** @param directory has the files of the Secret in {@code secret}, and the cluster's DNS names in {@code hosts} */
    ExamplePod(KubernetesApi api, Path directory, int number) {
        this.api = api;
        this.container = api.example("Deployment/millrace").at("/spec/template/spec/containers/0");
        this.directory = directory;
        this.name = "millrace-" + number;
        this.address = "10.2.0." + (10 + number);
    }

    static void addBridge() throws IOException, InterruptedException {
        Shell.HOST.run("ip link add pods up type bridge; ip address add \"$1/24\" dev pods", GATEWAY);
    }

    /** Starts {@code millrace COMMAND FILE} with the file of the ConfigMap. */
    ChildProcess start(String command) throws IOException {
        Path file = Files.writeString(
                directory.resolve(name + ".yaml"),
                api.example("ConfigMap/millrace").at("/data/millrace.yaml").asText());
        List<Object> arguments = new ArrayList<>(List.of(
                name,
                address,
                GATEWAY,
                api.serviceAccount(),
                directory.resolve("secret"),
                named(container.get("volumeMounts"), "secrets").get("mountPath").asText()));
        Map<String, String> fields = Map.of("metadata.name", name, "status.podIP", address);
        for (JsonNode variable : container.get("env")) {
            arguments.add(variable.get("name").asText() + "="
                    + fields.get(variable.at("/valueFrom/fieldRef/fieldPath").asText()));
        }
        arguments.addAll(List.of(
                "KUBERNETES_SERVICE_HOST=" + GATEWAY,
                "KUBERNETES_SERVICE_PORT=" + KubernetesApi.PORT,
                "MILLRACE_STATE_DIR=" + Files.createDirectories(directory.resolve(name)),
                "MILLRACE_JAVA=" + System.getProperty("java.home"),
                "MILLRACE_JVM_OPTS=" + MillraceProgram.QUICK_START + " -Djdk.net.hosts.file="
                        + directory.resolve("hosts"),
                Path.of("..", "bin", "millrace"),
                command,
                file));
        return Shell.HOST.through("unshare", "--net", "--mount").start(SANDBOX, arguments.toArray());
    }

    String address() {
        return address;
    }

    /** Where the Service {@code service} sends its clients. */
    InetSocketAddress target(String service) {
        return new InetSocketAddress(
                address, port(api.example("Service/" + service).at("/spec/ports/0/targetPort")));
    }

    JsonApi admin(String token) {
        return new JsonApi(
                "http://" + address + ":"
                        + named(container.get("ports"), "admin").get("containerPort"),
                token);
    }

    /** The status that the Deployment's probe of this kind gets; 0 without a response. */
    int probe(String kind) {
        JsonNode get = container.at("/" + kind + "Probe/httpGet");
        return new JsonApi("http://" + address + ":" + port(get.get("port")), null)
                .status(get.get("path").asText());
    }

    private int port(JsonNode portName) {
        return named(container.get("ports"), portName.asText())
                .get("containerPort")
                .asInt();
    }

    private static JsonNode named(JsonNode list, String wanted) {
        return list.valueStream()
                .filter(each -> each.get("name").asText().equals(wanted))
                .findFirst()
                .orElseThrow();
    }
}
