package io.millrace.proxy.lab.kubernetes;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * A pod of the chart as a process of this build. It has its own network namespace on a bridge, a read-only root file
 * system and no capabilities. Its user, sysctls, volumes, variables, arguments and probes are those of the Pod object.
 */
final class ChartPod implements Pod {
    /* The mount points need writable parents, so those become directories of links in the pod's mount namespace. */
    private static final String SANDBOX = """
            address=$1 node=$2 gateway_addresses=$3 user=$4 group=$5
            shift 5
            ip link add eth0 address "$(printf 02:00:00:00:01:%02x "${address##*.}")" type veth peer name "pod$$" netns $PPID
            nsenter -t $PPID -n ip link set "pod$$" master pods up
            ip link set lo up
            ip link set eth0 up
            ip address add "$address/24" dev eth0
            ip route add default via "$node"
            ip route add local "$gateway_addresses" dev lo
            mount -n -t tmpfs tmpfs /run
            for parent in /etc /var/lib; do
                mkdir -p "/run/host$parent"
                mount -n --rbind "$parent" "/run/host$parent"
                mount -n -t tmpfs tmpfs "$parent"
                find "/run/host$parent" -mindepth 1 -maxdepth 1 ! -name millrace ! -name resolv.conf -exec ln -st "$parent" {} +
            done
            echo 'nameserver 127.0.0.1' >/etc/resolv.conf
            while [ "$1" = sysctl ]; do
                echo "$3" >"/proc/sys/$2"
                shift 3
            done
            while [ "$1" = mount ]; do
                mkdir -p "$3"
                mount -n --bind -o "$4" "$2" "$3"
                shift 4
            done
            mount -n -o remount,bind,ro /
            exec unshare --map-user="$user" --map-group="$group" env -i PATH="$PATH" "$@"
            """;

    private final List<Object> arguments = new ArrayList<>();
    private final JsonNode container;
    private final String name;
    private final String address;
    private final Path directory;
    private final JsonApi admin;
    private ChildProcess process;
    private boolean stopping;

    /** Starts the pod. The cluster's directory has its DNS names in {@code hosts}. */
    ChartPod(ApiServer api, JsonNode pod, String address, Path clusterDirectory) throws IOException {
        this.container = pod.at("/spec/containers/0");
        this.name = Manifests.name(pod);
        this.address = address;
        this.directory = clusterDirectory.resolve(name);
        pod.withObject("/status").put("podIP", address);
        JsonNode security = pod.at("/spec/securityContext");
        add(
                address,
                Kubelet.NODE_ADDRESS,
                Kubelet.GATEWAY_ADDRESSES,
                security.get("runAsUser"),
                security.get("runAsGroup"));
        for (JsonNode sysctl : security.path("sysctls")) {
            add(
                    "sysctl",
                    sysctl.get("name").asString().replace('.', '/'),
                    sysctl.get("value").asString());
        }
        PodVolumes volumes = new PodVolumes(api, pod);
        for (JsonNode mount : container.get("volumeMounts")) {
            add(
                    "mount",
                    volumes.write(mount.get("name").asString(), directory),
                    mount.get("mountPath").asString(),
                    mount.path("readOnly").asBoolean() ? "ro" : "rw");
        }
        // From the kubelet, from the image, and in place of the image's Java, the cgroup and the cluster's DNS server.
        add("KUBERNETES_SERVICE_HOST=" + Kubelet.NODE_ADDRESS, "KUBERNETES_SERVICE_PORT=" + ApiServer.PORT);
        add("MILLRACE_STATE_DIR=/var/lib/millrace");
        add("MILLRACE_JAVA=" + System.getProperty("java.home"));
        String labOptions = " " + MillraceProgram.QUICK_START + " -XX:MaxRAM="
                + container.at("/resources/limits/memory").asString().replace("i", "") + " -Djdk.net.hosts.file="
                + clusterDirectory.resolve("hosts");
        for (JsonNode variable : container.get("env")) {
            add(variable.get("name").asString() + "="
                    + (variable.has("valueFrom")
                            ? volumes.field(variable.get("valueFrom"))
                            : variable.path("value").asString())
                    + (variable.get("name").asString().equals("MILLRACE_JVM_OPTS") ? labOptions : ""));
        }
        add(Path.of("..", "bin", "millrace"));
        container.get("args").forEach(each -> add(each.asString()));
        String tokens = Files.readString(directory.resolve("secrets/tokens")).strip();
        admin = new JsonApi(url("admin"), tokens.substring(tokens.lastIndexOf(' ') + 1));
        start();
    }

    private void add(Object... more) {
        Collections.addAll(arguments, more);
    }

    /** Starts the container, with the volumes as they are. */
    void start() throws IOException {
        process = Shell.HOST
                .through("sh", "-c", "exec unshare --net --mount \"$@\" >>\"$0/log\" 2>&1", directory.toString())
                .start(SANDBOX, arguments.toArray());
    }

    void kill() throws IOException, InterruptedException {
        process.signal("KILL");
        process.awaitExit();
    }

    @Override
    public boolean stop() throws IOException, InterruptedException {
        if (!stopping && process.alive()) {
            process.signal("TERM");
        }
        stopping = true;
        return !process.alive();
    }

    @Override
    public boolean ready() {
        if (!process.alive()) {
            throw new IllegalStateException(name + " has ended: " + log());
        }
        return probe("readiness") == 200;
    }

    /** The status that the probe of this kind gets; 0 without a response. */
    int probe(String kind) {
        JsonNode get = container.at("/" + kind + "Probe/httpGet");
        return new JsonApi(url(get.get("port").asString()), null)
                .status(get.get("path").asString());
    }

    private String url(String portName) {
        return "http://" + address + ":"
                + Manifests.find(container.get("ports"), "/name", portName).get("containerPort");
    }

    /** Whether the backend has a share of some pool, or active requests. */
    boolean sendsTo(Pod backend) {
        return admin.get("/pools").findParents("inFlight").stream()
                .filter(endpoint -> endpoint.path("name").asString().startsWith(backend.address() + ":"))
                .anyMatch(endpoint -> endpoint.get("share").asDouble() > 0
                        || endpoint.get("inFlight").asInt() > 0);
    }

    String name() {
        return name;
    }

    @Override
    public String address() {
        return address;
    }

    JsonApi admin() {
        return admin;
    }

    Client http() {
        return new Client(address, 80, false);
    }

    Client https() {
        return new Client(address, 443, true);
    }

    String log() {
        try {
            return Files.readString(directory.resolve("log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
