package io.millrace.proxy.lab.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.UpgradeOutput;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.Closeable;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A node in a process of its own, with clients on port 80. An operator holds its monitor for each command. */
@NullMarked
class NodeProcess implements Closeable {
    /** The property runs the test against another build. */
    private static final String LAUNCHER = Path.of(System.getProperty("millrace.test.launcher", "../bin/millrace"))
            .toAbsolutePath()
            .toString();

    private static final ObjectMapper JSON = new ObjectMapper();

    final String name;
    final String address;
    final Path log;
    final Path file;
    private final Shell shell;
    private final List<ProcessHandle> processes = new CopyOnWriteArrayList<>();

    NodeProcess(Path directory, String name, String address, Shell host, String jvmOptions) throws IOException {
        this.name = name;
        this.address = address;
        log = Files.createFile(directory.resolve(name + ".log"));
        file = directory.resolve(name + ".yaml");
        shell = host.through(
                "env",
                "MILLRACE_JAVA=" + System.getProperty("java.home"),
                "MILLRACE_RUNTIME_DIR=" + directory.resolve("run"),
                "MILLRACE_JVM_OPTS=" + MillraceProgram.QUICK_START + " " + jvmOptions);
    }

    ProcessHandle process() {
        return processes.get(processes.size() - 1);
    }

    long runningProcesses() {
        return processes.stream().filter(ProcessHandle::isAlive).count();
    }

    void start() throws IOException {
        long pid = shell.start("exec \"$1\" run \"$2\" >>\"$3\" 2>&1", LAUNCHER, file, log)
                .pid();
        processes.add(ProcessHandle.of(pid).orElseThrow());
    }

    /** Waits until the node is ready, or accepts clients although an outage keeps it unready. */
    void awaitServing() {
        Poll.until(() -> name + " serves", () -> {
            assertThat(process().isAlive()).as("%s runs", name).isTrue();
            try {
                WireResponse ready = call("GET", "/ready", "");
                if (ready.status() != 200) {
                    new Socket(address, 80).close();
                }
                return !ready.text().contains("starting");
            } catch (IOException notYet) {
                return false;
            }
        });
    }

    void stop(boolean graceful) {
        assertThat(graceful ? process().destroy() : process().destroyForcibly())
                .as("%s ran", name)
                .isTrue();
        Poll.until(() -> name + " ends", () -> !process().isAlive());
    }

    Shell.Result upgrade() throws IOException, InterruptedException {
        Shell.Result result = shell.attempt("exec \"$1\" upgrade --timeout 5m \"$2\"", LAUNCHER, file);
        if (result.exit() == 0) {
            processes.add(ProcessHandle.of(UpgradeOutput.successorOf(process().pid(), result.output()))
                    .orElseThrow());
        }
        return result;
    }

    Shell.Result ctl(String command, String argument) throws IOException, InterruptedException {
        return shell.attempt(
                "exec \"$1\" ctl \"$2\" \"$3\" --address \"http://$4:9900\"", LAUNCHER, command, argument, address);
    }

    WireResponse call(String method, String path, String json) throws IOException {
        Socket socket = new Socket(address, 9900);
        try (RawClient client = RawClient.over(socket)) {
            socket.setSoTimeout(60_000);
            return client.exchange(
                    "%s %s HTTP/1.1\r\nHost: %s:9900\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
                            .formatted(method, path, address, json.length(), json));
        }
    }

    /** Returns the status, which must be one of {@code expected}. */
    int post(String path, String json, Integer... expected) throws IOException {
        WireResponse response = call("POST", path, json);
        // A busy admin API responds with 503 after 4 s, and has then done nothing.
        for (int retry = 0; retry < 5 && response.status() == 503; retry++) {
            response = call("POST", path, json);
        }
        assertThat(response.status())
                .as("%s at %s: %s", path, name, response.text())
                .isIn(List.of(expected));
        return response.status();
    }

    JsonNode get(String path) throws IOException {
        WireResponse response = call("GET", path, "");
        if (response.status() != 200) {
            throw new IOException(path + " at " + name + ": " + response.text());
        }
        return JSON.readTree(response.body());
    }

    /** Each begins with its severity. */
    List<String> problems() throws IOException {
        List<String> problems = new ArrayList<>();
        for (JsonNode item : get("/status").requiredAt("/problems/items")) {
            problems.add(
                    item.get("severity").asString() + ": " + item.get("text").asString());
        }
        return problems;
    }

    @Override
    public void close() {
        for (ProcessHandle process : processes) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        Poll.until(() -> name + " ends", () -> runningProcesses() == 0);
    }
}
