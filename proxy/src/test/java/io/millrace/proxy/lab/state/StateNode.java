package io.millrace.proxy.lab.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.UpgradeOutput;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Pace;
import java.io.Closeable;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;

/** A node in a process of its own, and its files. */
final class StateNode implements Closeable {
    private static final Path LAUNCHER = Path.of("../bin/millrace").toAbsolutePath();
    /** Long, because a hundred samples may poll at once. */
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final String MAIN = """
            include: [ $NAME-samples.yaml ]
            plugins: [ instance.jar ]
            node: { name: $NAME, workers: 1, state-dir: $NAME-state, shutdown-grace: 5s }
            admin: { bind: "$HOST:9900" }
            dns: { servers: [ "%s" ], search: [], negative-ttl: 250ms }
            acme: { directory: "%s/directory", ca-file: ca.pem, accept-terms: true }
            kubernetes: { server: "%s", ingress: { listeners: [ ingress, secure ] } }
            listeners:
              - { name: ingress, bind: "$HOST:80", protocol: http, access-log: off }
              - { name: secure, bind: "$HOST:443", protocol: https, access-log: off }
              - { name: revision, bind: "$HOST:81", protocol: http, respond: { body: "%d" } }
            links: %s
            gtm:
              bind: "$HOST:53"
              domains: [ { name: gtm.test, name-servers: [ ns.example.test ] } ]
              address-pools: %s
            """;
    private static final String CLUSTER = """
            cluster:
              bind: "$HOST:7946"
              peers: [ "127.0.0.10:7946", "127.0.0.11:7946" ]
              tls: { certificate: node.pem, key: node.key, ca: ca.pem }
              overrides: shared
              detection: wide
              ready-within: 1m
            """;

    final int number;
    final String host;
    final Path log;
    private final String name;
    private final StateLab lab;
    private final Path file;
    private final Shell shell;
    private final JsonApi admin;
    private final Deque<ProcessHandle> processes = new ConcurrentLinkedDeque<>();
    private int revision;

    StateNode(StateLab lab, int number) {
        this.lab = lab;
        this.number = number;
        host = "127.0.0." + number;
        name = "lb-" + number;
        file = lab.directory.resolve(name + ".yaml");
        log = lab.directory.resolve(name + ".log");
        admin = new JsonApi("http://" + host + ":9900", null);
        shell = Shell.HOST.through(
                "env",
                "MILLRACE_JAVA=" + System.getProperty("java.home"),
                "MILLRACE_RUNTIME_DIR=" + lab.directory.resolve("run"),
                "MILLRACE_JVM_OPTS=-Xmx256m " + MillraceProgram.QUICK_START);
    }

    void write(boolean mistaken) throws IOException {
        Function<String, List<String>> list = key -> lab.samples.stream()
                .map(sample -> sample.entry(key, this, mistaken))
                .filter(entry -> !entry.isEmpty())
                .toList();
        String main = MAIN.formatted(
                        lab.names.address(),
                        lab.ca.url,
                        lab.kubernetes.url(),
                        revision,
                        list.apply("links"),
                        list.apply("address-pools"))
                + (lab.nodes.size() > 1 ? CLUSTER : "");
        Files.writeString(file, main.replace("$NAME", name).replace("$HOST", host));
        Files.writeString(
                file.resolveSibling(name + "-samples.yaml"),
                "listeners: " + list.apply("listeners") + "\npools: " + list.apply("pools"));
    }

    void reloadNextRevision() throws IOException {
        revision++;
        reload(false);
    }

    void reload(boolean mistaken) throws IOException {
        write(mistaken);
        post("/reload", "{}");
    }

    void rollBack() throws IOException {
        post("/rollback", "{}");
        write(false);
        await(
                "the old files are active",
                node -> !get("/reload/status").required("fileDiffers").asBoolean());
    }

    void start() throws IOException {
        write(false);
        long pid = shell.start("exec \"$1\" run \"$2\" >>\"$3\" 2>&1", LAUNCHER, file, log)
                .pid();
        processes.add(ProcessHandle.of(pid).orElseThrow());
    }

    void awaitReady() {
        await("ready", node -> admin.status("/ready") == 200);
    }

    /** Returns the process, which now drains. */
    ProcessHandle stop() {
        processes.getLast().destroy();
        Poll.until(() -> name + " stops", () -> admin.status("/ready") != 200);
        return processes.getLast();
    }

    /** Returns the old process, which now drains. */
    ProcessHandle upgrade() throws IOException, InterruptedException {
        ProcessHandle old = processes.getLast();
        String output = shell.run("exec \"$1\" upgrade --timeout 5m --drain 20s \"$2\"", LAUNCHER, file);
        processes.add(
                ProcessHandle.of(UpgradeOutput.successorOf(old.pid(), output)).orElseThrow());
        return old;
    }

    Path stateDirectory() {
        return file.resolveSibling(name + "-state");
    }

    void loseStateDirectory() throws IOException, InterruptedException {
        shell.run("rm -r \"$1\"", stateDirectory());
    }

    JsonNode get(String path) {
        return JsonApi.parse(call("GET", path, ""));
    }

    /** The JSON has single quotes. */
    void post(String path, String json) {
        call("POST", path, json.replace('\'', '"'));
    }

    /** One call at a time. A busy admin API responds with 503 after 4 s, and has then done nothing. */
    synchronized String call(String method, String path, String json) {
        HttpResponse<String> response = admin.send(method, path, "application/json", json);
        for (int retry = 0; retry < 50 && response.statusCode() == 503; retry++) {
            Pace.pause(Duration.ofSeconds(1));
            response = admin.send(method, path, "application/json", json);
        }
        return JsonApi.body(response);
    }

    void await(String what, Probe.Observer condition) {
        Await.until(Duration.ofMinutes(5), () -> name + ": " + what, () -> {
            assertThat(processes.getLast().isAlive()).as("%s runs", name).isTrue();
            boolean holds = assertDoesNotThrow(() -> condition.isPresent(this));
            if (!holds) {
                LockSupport.parkNanos(POLL_NANOS);
            }
            return holds;
        });
    }

    @Override
    public void close() {
        for (ProcessHandle process : processes) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
            Poll.until(() -> name + " ends", () -> !process.isAlive());
        }
    }
}
