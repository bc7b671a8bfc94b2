package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.cli.Main;
import io.millrace.proxy.net.transfer.TransferChannel;
import io.millrace.proxy.node.KernelFiles;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.NotifySocket;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Upgrades of real processes: the ways in which a successor can fail, and the refusals. */
@Tag("lab")
final class UpgradeCommandIT {

    private static final Duration BOUND = Duration.ofSeconds(60);
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

    private record Outcome(int exitCode, String text) {}

    @TempDir
    private Path directory;

    @AutoClose
    private RecordingBackend backend;

    private final List<ProcessHandle> processes = new ArrayList<>();
    private Map<String, String> environment;
    private InetSocketAddress web;
    private Path file;
    private String config;
    private Duration drain = BOUND;

    @BeforeEach
    void writeFile() throws IOException {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
        web = new InetSocketAddress(InetAddress.getLoopbackAddress(), ReservedPort.next());
        environment =
                Map.of(SocketDirectories.VARIABLE, directory.resolve("run").toString());
        config = """
                node: { workers: 2, state-dir: state, shutdown-grace: 5m }
                listeners: [ { name: web, bind: "127.0.0.1:%d", protocol: http, pool: p, timeouts: { request-head: 10m } } ]
                pools: [ { name: p, endpoints: [ "%s" ] } ]
                """.formatted(web.getPort(), backend.address());
        file = Files.writeString(directory.resolve("lb.yaml"), config);
    }

    @AfterEach
    void endProcesses() {
        for (ProcessHandle process : processes) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    private static List<String> java(Class<?> main) {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dmillrace.rehearsal.exchanges=0",
                "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName());
    }

    private Process start(Map<String, String> more, String... wrapper) throws IOException {
        // Whoever runs the tests may have these signals ignored.
        List<String> command = new ArrayList<>(List.of("env", "--default-signal=HUP,TERM"));
        command.addAll(List.of(wrapper));
        command.addAll(java(Main.class));
        command.addAll(List.of("run", file.toString()));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile());
        builder.environment().putAll(environment);
        builder.environment().putAll(more);
        Process node = builder.start();
        processes.add(node.toHandle());
        Await.until(BOUND, this::log, () -> ownSockets().stream().anyMatch(UpgradeCommandIT::greets));
        return node;
    }

    /** The socket's file exists before the node listens on it. */
    private static boolean greets(Path socket) {
        try (TransferChannel channel = TransferChannel.connect(socket)) {
            channel.receive().discard();
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }

    private List<Path> ownSockets() {
        return SocketDirectories.sockets(environment).stream()
                .filter(socket -> socket.startsWith(directory))
                .toList();
    }

    private String log() {
        return KernelFiles.text(directory.resolve("log"));
    }

    private Outcome upgrade(List<String> command, Duration timeout) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        int exitCode = new UpgradeClient(file, null, environment).run(command, timeout, drain, out, out);
        Matcher started = Pattern.compile("started process (\\d+)").matcher(text.toString());
        if (started.find()) {
            ProcessHandle.of(Long.parseLong(started.group(1))).ifPresent(processes::add);
        }
        return new Outcome(exitCode, text.toString());
    }

    private Outcome upgrade() {
        return upgrade(java(Main.class), BOUND);
    }

    private Outcome upgradeTo(String kind, String signal) {
        String script = "real=$%1$s; export %1$s=$0; exec %2$s \"$real\" %3$s %4$s \"$@\""
                .formatted(
                        UpgradeProtocol.PREDECESSOR_VARIABLE,
                        java(FailingSuccessor.class).stream()
                                .map(word -> "'" + word + "'")
                                .collect(Collectors.joining(" ")),
                        kind,
                        signal);
        return upgrade(
                List.of("sh", "-c", script, directory.resolve(kind + signal).toString()), BOUND);
    }

    private static void assertFailed(Outcome outcome, int exitCode, String reason) {
        assertThat(outcome.text()).contains(reason);
        assertThat(outcome.exitCode()).as(outcome.text()).isEqualTo(exitCode);
    }

    /** Opens a connection for each request until {@code stop} is set, and fails with the first that is not served. */
    private CompletableFuture<Long> load(AtomicBoolean stop) {
        return CompletableFuture.supplyAsync(
                () -> {
                    long served = 0;
                    while (!stop.get()) {
                        try (RawClient client = RawClient.connect(web)) {
                            assertThat(client.exchange(GET).text()).isEqualTo("hello");
                            served++;
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    }
                    return served;
                },
                task -> new Thread(task, "load").start());
    }

    @Test
    @Tag("upgrade")
    void noRequestFailsWhereverTheSuccessorFailsNorWhenOneTakesOver() throws Exception {
        try (NotifySocket systemd = new NotifySocket(directory.resolve("notify").toString())) {
            Process old =
                    start(Map.of("NOTIFY_SOCKET", directory.resolve("notify").toString()));
            assertThat(systemd.await(this::log)).isEqualTo("READY=1");
            AtomicBoolean stop = new AtomicBoolean();
            CompletableFuture<Long> served = load(stop);
            try {
                failInEveryWay();
                assertThat(old.descendants()).isEmpty();

                Outcome outcome = upgrade();

                assertThat(outcome.exitCode()).as(outcome.text() + log()).isZero();
                long successor = processes.get(processes.size() - 1).pid();
                assertThat(outcome.text())
                        .endsWith("upgraded: process " + successor + " took over from process " + old.pid() + "\n");
                assertThat(systemd.await(this::log)).isEqualTo("MAINPID=" + successor);
                assertThat(old.onExit()).succeedsWithin(BOUND).returns(0, Process::exitValue);
                assertThat(KernelFiles.text(Path.of("/proc/" + successor + "/oom_score_adj")))
                        .isEqualTo(KernelFiles.text(Path.of("/proc/self/oom_score_adj")));
                assertThat(ownSockets()).singleElement().asString().contains("upgrade-" + successor + "-");
            } finally {
                stop.set(true);
            }
            assertThat(served.join()).isPositive();
        }
    }

    private void failInEveryWay() throws IOException {
        assertFailed(upgrade(List.of("/no/such/millrace"), BOUND), 1, "cannot start its successor");
        assertFailed(upgrade(List.of("sh", "-c", "exit 7"), BOUND), 1, "the successor exited with code 7");
        assertFailed(
                upgrade(List.of("sh", "-c", "exec sleep 600"), Duration.ofMillis(100)), 1, "did not respond within");
        Files.writeString(file, config.replace("pool: p", "pool: q"));
        assertFailed(upgrade(), 2, "lb.yaml:2:");
        Files.writeString(file, config + "admin: { bind: \"" + backend.address() + "\" }");
        assertFailed(upgrade(), 1, "admin: cannot bind");
        Files.writeString(file, config.replace("workers: 2", "transport: nio"));
        assertFailed(upgrade(), 1, "only the epoll transport can take over");
        Files.writeString(file, config);
        String killed = "was killed (SIGKILL, perhaps for lack of memory) while it ";
        assertFailed(upgradeTo("warm", "KILL"), 1, killed + "read the file");
        assertFailed(upgradeTo("offered", "KILL"), 1, killed + "started");
        assertFailed(upgradeTo("started", "KILL"), 1, killed + "started");
        assertFailed(upgradeTo("copied", "KILL"), 1, killed + "copied the state");
        assertFailed(upgradeTo("paused", "KILL"), 1, "while it took over the sockets");
        assertFailed(upgradeTo("paused", "STOP"), 1, "did not respond within 5 s while it took over the sockets");
    }

    @Test
    @Tag("upgrade")
    void aSuccessorThatIsToldToStopDoesNotTakeOver() throws Exception {
        start(Map.of());

        assertFailed(upgradeTo("paused", "TERM"), 1, "a signal has stopped the successor");

        try (RawClient client = RawClient.connect(web)) {
            assertThat(client.exchange(GET).text()).isEqualTo("hello");
        }
    }

    @Test
    @Tag("upgrade")
    void theSuccessorOfABusyNodeWarmsUpBeforeItTakesOver() throws Exception {
        start(Map.of());
        List<String> warming = java(Main.class).stream()
                .filter(word -> !word.contains("rehearsal"))
                .toList();
        assertThat(upgrade(warming, BOUND).exitCode()).isZero();
        assertThat(log()).doesNotContain("WarmUp ");

        Files.writeString(file, config.replace("protocol: http,", "protocol: http, compression: on,"));
        AtomicBoolean stop = new AtomicBoolean();
        CompletableFuture<Long> served = load(stop);
        Outcome outcome = upgrade(warming, Duration.ofSeconds(25));
        stop.set(true);

        assertThat(outcome.exitCode()).as(outcome.text()).isZero();
        assertThat(log()).containsSubsequence("gzip uses", "WarmUp warm-up ", "has read the file and warmed up");
        assertThat(served.get()).isPositive();
    }

    @Test
    void aChangeOfTheFileDuringAnUpgradeIsNotLost() throws Exception {
        start(Map.of());
        Path changed = Files.writeString(
                directory.resolve("next.yaml"), config + "admin: { bind: \"127.0.0.1:" + ReservedPort.next() + "\" }");
        Files.delete(file);
        new ProcessBuilder("mkfifo", file.toString()).start().waitFor();
        CompletableFuture<Outcome> outcome = CompletableFuture.supplyAsync(this::upgrade);

        // The pipe opens when the successor reads it.
        try (Writer pipe = Files.newBufferedWriter(file)) {
            pipe.write(config);
            Files.move(changed, file, StandardCopyOption.ATOMIC_MOVE);
        }

        assertThat(outcome.join().exitCode()).as(this::log).isZero();
        Await.until(BOUND, this::log, () -> log().contains("admin on 127.0.0.1:"));
    }

    @Test
    @Tag("upgrade")
    void aSecondUpgradeWaitsForTheProcessThatStillDrains() throws Exception {
        Process first = start(Map.of());
        try (RawClient slow = RawClient.connect(web)) {
            slow.sendSeen("GET / HTTP/1.1\r\n");
            assertThat(upgrade().exitCode()).as(this::log).isZero();

            assertFailed(
                    upgrade(java(Main.class), Duration.ofMillis(100)),
                    1,
                    "process " + first.pid() + " of the last upgrade is still draining");

            assertThat(slow.exchange("Host: a\r\n\r\n").text()).isEqualTo("hello");
        }
        assertThat(upgrade().exitCode()).as(this::log).isZero();
    }

    @Test
    @Tag("upgrade")
    void aBanEndsAConnectionThatTheOldProcessDrains() throws Exception {
        String admin = "127.0.0.1:" + ReservedPort.next();
        Files.writeString(file, config + "admin: { bind: \"" + admin + "\" }\n");
        backend.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\npart"));
        start(Map.of());
        try (RawClient download = RawClient.connect(web).send(GET)) {
            download.readExactly(12);
            assertThat(upgrade().exitCode()).as(this::log).isZero();
            PrintWriter quiet = new PrintWriter(new StringWriter());

            for (String client : List.of("192.0.2.7", "127.0.0.1")) {
                assertThat(Commands.execute(quiet, quiet, "ctl", "ban", client, "--address", admin))
                        .isZero();
            }

            assertThat(download.ending()).as(this::log).isEqualTo(Ending.RESET);
            assertThat(log()).doesNotContain("has not confirmed the bans");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("upgrade")
    void theOldProcessClosesOnlyThePoolThatLeavesItsServers(boolean inTheUpgrade) throws Exception {
        String admin = "127.0.0.1:" + ReservedPort.next();
        try (RecordingBackend standby = RecordingBackend.start(BackendScript.ok("standby"))) {
            String pool = """
                    admin: { bind: "%s" }
                    pools:
                      - { name: p, failover: { overprovisioning: off }, close-on: failback, zones: [
                          { name: a, endpoints: [ { address: "%s" } ] }, { name: b, role: backup, endpoints: [ "%s" ] } ] }
                      - { name: q, endpoints: [ "%2$s" ] }
                    """.formatted(admin, backend.address(), standby.address());
            config = config.replaceAll("pools: .*\n", pool)
                    .replace("pool: p,", "routes: [ { match: { host: q }, pool: q }, { pool: p } ],");
            Files.writeString(file, config);
            backend.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\npart"));
            Process old = start(Map.of());
            try (RawClient download = RawClient.connect(web).send(GET);
                    RawClient other = RawClient.connect(web).send(GET.replace("Host: a", "Host: q"))) {
                download.readExactly(12);
                other.readExactly(12);
                if (inTheUpgrade) {
                    Files.writeString(file, config.replace("{ address:", "{ state: draining, address:"));
                }
                assertThat(upgrade().exitCode()).as(this::log).isZero();
                StringWriter text = new StringWriter();
                PrintWriter out = new PrintWriter(text, true);
                if (!inTheUpgrade) {
                    assertThat(log()).doesNotContain("close-on closes");
                    assertThat(Commands.execute(out, out, "ctl", "drain", "p/a", "--address", admin))
                            .isZero();
                }

                try (RawClient next = RawClient.connect(web)) {
                    assertThat(next.exchange(GET).text()).as(this::log).isEqualTo("standby");
                }
                assertThat(log()).contains("pool p: the successor moves the traffic, so close-on closes 1 ");
                assertThat(download.ending()).isEqualTo(Ending.FIN);
                assertThat(old.isAlive()).isTrue();

                String[] disconnect = {"ctl", "disconnect", "--endpoint", backend.address(), "--address", admin};
                assertThat(Commands.execute(out, out, disconnect)).isZero();
                assertThat(text.toString()).contains("ended 1 connection");
                assertThat(other.ending()).isEqualTo(Ending.FIN);
            }
        }
    }

    @Test
    @Tag("upgrade")
    void refusesWhileAReloadMayBeRevertedAndAfterItWasWithoutAStateDirectory() throws Exception {
        config = config.replace("state-dir: state", "state-dir: off");
        String admin = "127.0.0.1:" + ReservedPort.next();
        config += "admin: { bind: \"" + admin + "\" }\n";
        Files.writeString(file, config);
        Process node = start(Map.of());
        Files.writeString(file, config + "reload: { guard: { window: 10m } }");
        new ProcessBuilder("kill", "-HUP", String.valueOf(node.pid())).start().waitFor();
        Await.until(BOUND, this::log, () -> log().contains("watching failures"));
        assertFailed(upgrade(), 1, "a guarded reload is under way");

        PrintWriter quiet = new PrintWriter(new StringWriter());
        assertThat(Commands.execute(quiet, quiet, "ctl", "rollback", "--address", admin))
                .isZero();

        assertFailed(upgrade(), 1, "the last reload was undone");
    }

    @Test
    @Tag("upgrade")
    void aRollbackSurvivesKillAndAnUpgrade() throws Exception {
        String admin = "127.0.0.1:" + ReservedPort.next();
        config += "admin: { bind: \"" + admin + "\" }\n";
        Files.writeString(file, config);
        Process node = start(Map.of());
        Files.writeString(file, config.replace(backend.address(), "127.0.0.1:" + ReservedPort.next()));
        StringWriter status = new StringWriter();
        PrintWriter out = new PrintWriter(status, true);
        for (String command : List.of("reload", "rollback")) {
            assertThat(Commands.execute(out, out, "ctl", command, "--address", admin))
                    .isZero();
        }
        node.destroyForcibly().waitFor();
        start(Map.of());

        assertThat(upgrade().exitCode()).as(this::log).isZero();
        // The second upgrade waits for the first successor's main thread, and so for any reload at its start.
        assertThat(upgrade().exitCode()).as(this::log).isZero();

        try (RawClient client = RawClient.connect(web)) {
            assertThat(client.exchange(GET).text()).isEqualTo("hello");
        }
        Commands.execute(out, out, "ctl", "status", "--address", admin);
        assertThat(status.toString()).contains("differs from the file: rolled back", "to apply the file");
        assertThat(log()).contains("has warmed up with the stored configuration");
    }

    @Test
    @Tag("upgrade")
    void aStopEndsAnUpgradeAndItsSuccessor() throws Exception {
        Process node = start(Map.of());
        CompletableFuture<Outcome> outcome =
                CompletableFuture.supplyAsync(() -> upgrade(List.of("sh", "-c", "exec sleep 600"), BOUND));
        Await.until(BOUND, this::log, () -> log().contains("upgrade: started process"));
        List<ProcessHandle> children = node.children().toList();
        assertFailed(upgrade(), 1, "an upgrade of this node is running already");

        node.destroy();

        assertFailed(outcome.join(), 1, "the node is stopping");
        assertThat(node.onExit()).succeedsWithin(BOUND).returns(0, Process::exitValue);
        assertThat(children).isNotEmpty().noneMatch(ProcessHandle::isAlive);
        assertThat(ownSockets()).isEmpty();
        assertFailed(upgrade(), 3, "no node runs " + file);
    }

    @Test
    @Tag("upgrade")
    void theMainProcessOfAContainerRefusesAndAnotherUserCannotConnect() throws Exception {
        assumeTrue(KernelFiles.uid("self") == 0, "needs root");
        start(Map.of(), "unshare", "--pid", "--fork", "--kill-child");
        assertFailed(upgrade(), 3, "main process of a container, which would end with it; replace the container");

        Path socket = ownSockets().get(0);
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        assertThat(Files.getPosixFilePermissions(socket)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw-rw-"));
        assertThat(greetingFor(0, socket)).contains("lb.yaml");
        assertThat(greetingFor(65534, socket)).isEmpty();
    }

    private static String greetingFor(int uid, Path socket) throws IOException {
        Process curl = new ProcessBuilder(
                        "setpriv",
                        "--reuid=" + uid,
                        "curl",
                        "-s",
                        "--http0.9",
                        "--unix-socket",
                        socket.toString(),
                        "http://a/")
                .start();
        return new String(curl.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    }

    @Test
    @Tag("upgrade")
    void aNodeBelowTheEntryScriptsOfAContainerRefuses() throws Exception {
        assumeTrue(KernelFiles.uid("self") == 0, "needs root");
        Path script = Files.writeString(directory.resolve("entry"), "#!/bin/sh\n\"$@\"\nexit\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        start(Map.of(), "unshare", "--pid", "--mount-proc", "--kill-child", script.toString(), script.toString());

        assertFailed(upgrade(), 3, "main process of a container");
    }

    @ParameterizedTest
    @Tag("upgrade")
    @ValueSource(strings = {"response", "upgrade", "stop", "explicit limit"})
    void aBusyConnectionOutlastsTheGracePeriodUntil(String end) throws Exception {
        Files.writeString(file, config.replace("shutdown-grace: 5m", "shutdown-grace: 2s"));
        drain = end.equals("explicit limit") ? Duration.ofSeconds(2) : null;
        Process old = start(Map.of());
        ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
        try (RawClient busy = RawClient.connect(web);
                RawClient idle = RawClient.connect(web)) {
            idle.sendSeen("GET / HTTP/1.1\r\n");
            busy.sendSeen("GET / HTTP/1.1\r\nHost: a\r\nLong: ");
            Future<?> sending = sender.scheduleWithFixedDelay(
                    () -> assertThatNoException().isThrownBy(() -> busy.send("a")), 0, 100, TimeUnit.MILLISECONDS);
            assertThat(upgrade().exitCode()).as(this::log).isZero();
            ProcessHandle successor = processes.get(processes.size() - 1);
            if (drain == null) {
                Await.until(BOUND, this::log, () -> log().contains("closed 1 connections that carried no data"));
                assertFailed(upgrade(List.of("false"), BOUND), 1, "the successor exited");
                assertThat(sending).isNotDone();
            }

            switch (end) {
                case "response" -> {
                    sending.cancel(false);
                    assertThat(sender.submit(() -> busy.exchange("\r\n\r\n"))
                                    .get()
                                    .text())
                            .isEqualTo("hello");
                }
                case "upgrade" ->
                    assertThat(upgrade().text()).contains("stopped process " + old.pid(), "upgraded: process");
                case "stop" -> successor.destroy();
                default -> {}
            }

            assertThat(old.onExit()).succeedsWithin(BOUND).returns(0, Process::exitValue);
        } finally {
            sender.shutdownNow();
        }
    }

    @Test
    @Tag("upgrade")
    void aDownloadThatOutlastsTheGracePeriodIsTheLastRequestOfItsConnection() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            server.setSoTimeout(RawClient.READ_MILLIS);
            Files.writeString(file, """
                    node: { workers: 1, shutdown-grace: 3s }
                    listeners:
                      - name: web
                        bind: "127.0.0.1:%d"
                        protocol: http
                        timeouts: { request-head: 10m }
                        routes: [ { match: { path: /download }, pool: slow }, { pool: p } ]
                    pools:
                      - { name: p, endpoints: [ "%s" ] }
                      - { name: slow, endpoints: [ "127.0.0.1:%d" ] }
                    """.formatted(web.getPort(), backend.address(), server.getLocalPort()));
            drain = null;
            start(Map.of());
            ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
            try (RawClient idle = RawClient.connect(web);
                    RawClient client = RawClient.connect(web).send("GET /download HTTP/1.1\r\nHost: a\r\n\r\n" + GET);
                    RawClient source = RawClient.over(server.accept())) {
                idle.sendSeen("GET / HTTP/1.1\r\n");
                source.send("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
                Future<?> sending = sender.scheduleWithFixedDelay(
                        () -> assertThatNoException().isThrownBy(() -> source.send("1\r\na\r\n")),
                        0,
                        100,
                        TimeUnit.MILLISECONDS);
                assertThat(upgrade().exitCode()).as(this::log).isZero();
                Await.until(BOUND, this::log, () -> log().contains("closed 1 connections that carried no data"));

                sending.cancel(false);
                sender.submit(() -> source.send("1\r\nz\r\n0\r\n\r\n")).get();

                assertThat(client.response().text()).endsWith("az");
                ByteArrayOutputStream rest = new ByteArrayOutputStream();
                client.drainTo(rest);
                assertThat(rest.toString(StandardCharsets.ISO_8859_1)).isEmpty();
            } finally {
                sender.shutdownNow();
            }
        }
    }

    @Test
    @Tag("upgrade")
    void aNodeWithHttp3StartsAgainWhileTheOldProcessDrains() throws Exception {
        Certificates.write(directory, "site", Certificates.ecdsa("localhost"));
        Files.writeString(
                file,
                config.replace(
                        "listeners: [",
                        "listeners: [ { name: quic, bind: '127.0.0.1:" + ReservedPort.next()
                                + "', protocol: https, http3: on,"
                                + " pool: p, tls: { certificates: [ { certificate: site.pem, key: site.key } ] } },"));
        start(Map.of());
        try (RawClient slow = RawClient.connect(web)) {
            slow.sendSeen("GET / HTTP/1.1\r\n");
            assertThat(upgrade().exitCode()).as(this::log).isZero();
            ProcessHandle successor = processes.get(processes.size() - 1);
            successor.destroyForcibly();
            assertThat(successor.onExit()).succeedsWithin(BOUND);

            start(Map.of());

            assertThat(slow.exchange("Host: a\r\n\r\n").text()).isEqualTo("hello");
        }
    }
}
