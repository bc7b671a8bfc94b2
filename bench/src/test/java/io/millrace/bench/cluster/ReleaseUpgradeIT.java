package io.millrace.bench.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.node.Versions;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Takes one node from a release to the current build, and back. */
@Tag("lab")
@Timeout(600)
final class ReleaseUpgradeIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String HOST = "127.0.0.1";
    private static final Pattern CLOSE = Pattern.compile("(?i)connection: close");
    private static final Pattern CONTENT_LENGTH = Pattern.compile("(?i)content-length: (\\d+)");

    private static final Map<String, String> CACHE_CONTROL = Map.of(
            "/cached/page",
            "public, max-age=600",
            "/cached/me",
            "max-age=600",
            "/former/me",
            "max-age=600",
            "/cached/later",
            "max-age=600",
            "/former/page",
            "s-maxage=600",
            "/cached/download",
            "public, max-age=0",
            "/cached/account",
            "private; max-age=0");

    /** No state directory, so that all state comes from the old process. That exits only if its connections move. */
    private static final String CONFIGURATION = """
            node: { workers: 1, shutdown-grace: 1h }
            admin: { bind: 127.0.0.1:0 }
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                access-log: off
                routes:
                  - { match: { path: /cached/ }, pool: app, cache: { default-ttl: 10m, stale-if-error: 1h } }
                  - { match: { path: /limited }, pool: app, rate-limit: { by: source, rate: 1/h, burst: 1 } }
                  - { match: { path: /former/ }, pool: former, cache: on }
                  - { match: { path: /api/ }, pool: former, auth: { jwt: { issuer: id, audience: api, keys: "http://%s/jwks" } } }
                  - { pool: app }
              - { name: relay, bind: 127.0.0.1:0, protocol: tcp, pool: echo }
            pools:
              - { name: app, discovery: { file: endpoints.yaml }, affinity: { cookie: LB } }
              - { name: former, discovery: { file: endpoints.yaml } }
              - { name: echo, endpoints: [ "127.0.0.1:%d" ] }
            """;

    @TempDir
    private Path directory;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<ProcessHandle> processes = new ArrayList<>();
    private TokenIssuer issuer;
    private HttpServer backend;
    private ServerSocket echo;
    private ProcessHandle serving;
    private Map<String, String> java = Map.of("MILLRACE_JAVA", System.getProperty("java.home"));
    private int webPort;
    private int adminPort;
    private volatile boolean cachedPagesFail;

    @BeforeEach
    void startBackends() throws Exception {
        issuer = new TokenIssuer();
        backend = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        backend.createContext("/", this::respond);
        backend.createContext("/jwks", issuer);
        backend.start();
        echo = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var unused = threads.submit(() -> {
            try (Socket client = echo.accept()) {
                return client.getInputStream().transferTo(client.getOutputStream());
            }
        });
    }

    @AfterEach
    void stop() throws IOException {
        for (ProcessHandle process : processes) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        threads.shutdownNow();
        backend.stop(0);
        echo.close();
    }

    @Test
    void from050KeepsClientsAndStateAndCanRollBack() throws Exception {
        Process old = start(EarlierRelease.latest(), CONFIGURATION);
        String token = "Authorization: Bearer " + issuer.token("id", "api");
        assertThat(List.of(get("/limited"), get("/former/page"), get("/api/", token)))
                .allMatch(response -> response.startsWith("HTTP/1.1 200"));
        List<String> personal = List.of("/cached/me", "/former/me");
        for (String path : personal) {
            get(path, "Cookie: session=alice");
            assertThat(get(path)).as("the release gives it to anybody").contains("millrace; hit");
        }
        Path file = directory.resolve("lb.yaml");
        Files.writeString(file, Files.readString(file).replaceAll(".*former.*\n", ""));
        post("/reload", "{}");
        backend.removeContext("/jwks");

        assertUpgradeKeepsClientsAndState(old);

        assertThat(get("/limited")).startsWith("HTTP/1.1 429");
        assertThat(get("/api/")).startsWith("HTTP/1.1 200");
        post("/rollback", "{}");
        assertThat(get("/api/")).startsWith("HTTP/1.1 401");
        assertThat(get("/api/", token))
                .as("with the keys and endpoints that only the release has read")
                .endsWith("content of /api/");
        assertThat(get("/former/page")).contains("millrace; hit").endsWith("content of /former/page");
        assertThat(personal).allSatisfy(path -> assertThat(get(path)).contains("millrace; fwd=uri-miss"));
    }

    @Test
    void from050OnJava17KeepsServingUntilTheUpgradeHasJava25() throws Exception {
        String java17 = System.getenv("MILLRACE_OLD_JAVA");
        assumeThat(java17)
                .as("MILLRACE_OLD_JAVA, the java command of a Java 17")
                .isNotNull();
        java = Map.of("MILLRACE_JAVA", java17);
        Process old = start(EarlierRelease.latest(), CONFIGURATION);
        Path home17 = Path.of(java17).getParent().getParent();

        java = Map.of("JAVA_HOME", home17.toString());
        UpgradeResult withoutJava25 = underTraffic(() -> upgrade(ProgramLab.HOME));
        assertThat(withoutJava25.exitCode()).isEqualTo(1);
        assertThat(withoutJava25.output()).contains("is Java 17", "needs Java 25");

        // The command has Java 25 now, but the node's own variable still names Java 17.
        java = Map.of("JAVA_HOME", System.getProperty("java.home"));
        UpgradeResult overruled = underTraffic(() -> upgrade(ProgramLab.HOME));
        assertThat(overruled.exitCode()).isEqualTo(1);
        assertThat(overruled.output()).contains("nothing has changed", "the node's log");
        assertThat(log()).contains("from MILLRACE_JAVA, is Java 17");

        java = Map.of("MILLRACE_JAVA", System.getProperty("java.home"));
        assertUpgradeKeepsClientsAndState(old);
        assertThat(serving.info().command().orElseThrow()).startsWith(System.getProperty("java.home"));
    }

    @ParameterizedTest(name = "live: {0}")
    @ValueSource(booleans = {true, false})
    @Tag("upgrade")
    void backTo050KeepsTheStateOfBothVersions(boolean live) throws Exception {
        EarlierRelease release = EarlierRelease.latest();
        start(release, CONFIGURATION.replace("workers: 1", "workers: 1, state-dir: state"));
        String token = "Authorization: Bearer " + issuer.token("id", "api");
        assertThat(List.of(get("/limited"), get("/cached/page"), get("/former/page"), get("/api/", token)))
                .allMatch(response -> response.startsWith("HTTP/1.1 200"));
        post("/pools/app/endpoints/" + endpoint(), "{ \"weight\": 7 }");
        String earlierCookie = newCookie();
        backend.removeContext("/jwks");
        Files.writeString(directory.resolve("endpoints.yaml"), "unreadable: [\n");

        replace(ProgramLab.HOME, live);
        assertThat(version()).isEqualTo(Versions.ofMillrace());
        post("/pools/former/endpoints/" + endpoint(), "{ \"weight\": 9 }");
        get("/cached/later");
        post("/cache/purge", "{ \"prefix\": \"/former/\" }");
        post("/bans", "{ \"address\": \"192.0.2.7\" }");
        String laterCookie = newCookie();

        replace(release.home(), live);
        assertThat(version()).isEqualTo("0.5.0");
        assertThat(List.of(weight("app"), weight("former"))).containsExactly(7, 9);
        assertThat(get("/cached/page")).contains("millrace; hit").endsWith("content of /cached/page");
        assertThat(get("/cached/later")).contains("millrace; hit").endsWith("content of /cached/later");
        assertThat(get("/former/page")).doesNotContain("millrace; hit").endsWith("content of /former/page");
        assertSticks(earlierCookie);
        assertSticks(laterCookie);
        assertThat(get("/api/")).startsWith("HTTP/1.1 401");
        assertThat(get("/api/", token)).endsWith("content of /api/");
        assertThat(get("/limited")).startsWith(live ? "HTTP/1.1 429" : "HTTP/1.1 200");
        assertThat(directory.resolve("state")).isDirectoryContaining("glob:**/state.json");
        assertThat(directory.resolve("state/bans")).isDirectoryContaining("glob:**/*.bin");
        assertThat(log()).doesNotContain("cannot read the state", ".rejected-", " ERROR ");
    }

    /** It leaves the source of the endpoints unreadable. */
    private void assertUpgradeKeepsClientsAndState(Process old) throws Exception {
        assertThat(version()).isEqualTo("0.5.0");
        post("/pools/app/endpoints/" + endpoint(), "{ \"weight\": 7 }");
        get("/cached/page");
        String cookie = newCookie();
        Files.writeString(directory.resolve("endpoints.yaml"), "unreadable: [\n");

        try (Socket relay = connect(awaitPort("listener relay (tcp)"))) {
            assertEchoes(relay, "before");
            upgradeUnderTraffic(ProgramLab.HOME);
            assertThat(old.waitFor()).isZero();
            assertEchoes(relay, "after");
        }

        assertThat(version()).isEqualTo(Versions.ofMillrace());
        assertThat(weight("app")).isEqualTo(7);
        assertThat(get("/cached/page")).contains("millrace; hit").endsWith("content of /cached/page");
        assertSticks(cookie);
        assertThat(log()).doesNotContain("cannot read the state");
    }

    private String version() throws IOException {
        return admin("/status").at("/node/version").asString();
    }

    private int weight(String pool) throws IOException {
        return admin("/pools/" + pool + "/endpoints/" + endpoint())
                .path("weight")
                .asInt();
    }

    private String newCookie() throws IOException {
        Matcher cookie = Pattern.compile("LB=[^;]+").matcher(get("/live"));
        assertThat(cookie.find()).isTrue();
        return cookie.group();
    }

    private void assertSticks(String cookie) throws IOException {
        assertThat(get("/live", "Cookie: " + cookie))
                .startsWith("HTTP/1.1 200")
                .doesNotContainIgnoringCase("Set-Cookie");
    }

    private String endpoint() {
        return HOST + ":" + backend.getAddress().getPort();
    }

    private void replace(Path home, boolean live) throws Exception {
        if (live) {
            upgradeUnderTraffic(home);
        } else {
            serving.destroy();
            assertThat(serving.onExit()).as(this::log).succeedsWithin(PATIENCE);
            run(home);
        }
    }

    private void upgradeUnderTraffic(Path home) throws Exception {
        serving = underTraffic(() -> {
            UpgradeResult upgrade = upgrade(home);
            assertThat(upgrade.exitCode()).as("%s%s", upgrade.output(), log()).isZero();
            // An earlier successor is an orphan, which a container may never reap.
            ProgramLab.await(() -> !Files.exists(Path.of("/proc/" + serving.pid() + "/cwd")), this::log);
            return upgrade.successor().orElseThrow();
        });
    }

    private UpgradeResult upgrade(Path home) throws Exception {
        UpgradeResult upgrade = UpgradeResult.of(millrace(home, "upgrade"));
        upgrade.successor().ifPresent(processes::add);
        return upgrade;
    }

    private <T> T underTraffic(Callable<T> action) throws Exception {
        CountDownLatch done = new CountDownLatch(1);
        List<Future<Integer>> clients =
                List.of(threads.submit(client(done, false)), threads.submit(client(done, true)));
        T result = action.call();
        done.countDown();
        for (Future<Integer> client : clients) {
            assertThat(client.get()).as("requests").isPositive();
        }
        return result;
    }

    /** Sends requests until {@code done}, and counts them. It never retries. */
    private Callable<Integer> client(CountDownLatch done, boolean keepAlive) {
        return () -> {
            int requests = 0;
            while (done.getCount() > 0) {
                try (Socket socket = connect(webPort)) {
                    String response;
                    do {
                        response = exchange(socket, "GET /live", "");
                        assertThat(response).startsWith("HTTP/1.1 200").endsWith("content of /live");
                        requests++;
                        // Limits the rate, so that closed connections do not use up the ports.
                    } while (!done.await(2, TimeUnit.MILLISECONDS)
                            && keepAlive
                            && !CLOSE.matcher(response).find());
                }
            }
            return requests;
        };
    }

    private void respond(HttpExchange exchange) throws IOException {
        try (exchange) {
            String path = exchange.getRequestURI().getPath();
            boolean fails = cachedPagesFail && CACHE_CONTROL.containsKey(path);
            if (!fails) {
                exchange.getResponseHeaders().add("Cache-Control", CACHE_CONTROL.getOrDefault(path, "no-store"));
                exchange.getResponseHeaders().add("ETag", "\"1\"");
            }
            byte[] body = (fails ? "failed" : "content of " + path).getBytes(UTF_8);
            exchange.sendResponseHeaders(fails ? 500 : 200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private Process start(EarlierRelease release, String configuration) throws IOException {
        Files.writeString(directory.resolve("endpoints.yaml"), "endpoints: [ '" + endpoint() + "' ]\n");
        Files.writeString(directory.resolve("lb.yaml"), configuration.formatted(endpoint(), echo.getLocalPort()));
        return run(release.home());
    }

    private Process run(Path home) throws IOException {
        Process node = millrace(home, "run")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        serving = node.toHandle();
        processes.add(serving);
        webPort = awaitPort("listener web (http)");
        adminPort = awaitPort("admin");
        ProgramLab.await(
                () -> directory.resolve("run").toFile().list((parent, name) -> name.endsWith(".sock")).length > 0,
                this::log);
        return node;
    }

    private ProcessBuilder millrace(Path home, String command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                home.resolve("bin/millrace").toString(),
                command,
                directory.resolve("lb.yaml").toString());
        Map<String, String> environment = builder.environment();
        environment.remove("MILLRACE_JAVA");
        environment.putAll(java);
        environment.put("MILLRACE_JVM_OPTS", "-Xmx256m -XX:TieredStopAtLevel=1 -Dmillrace.rehearsal.exchanges=0");
        environment.put(
                "MILLRACE_RUNTIME_DIR",
                Files.createDirectories(directory.resolve("run")).toString());
        return builder;
    }

    private int awaitPort(String subject) {
        Matcher line = Pattern.compile(Pattern.quote(subject + " on " + HOST) + ":(\\d+)\\D")
                .matcher("");
        ProgramLab.await(() -> line.reset(log()).find(), this::log);
        return Integer.parseInt(line.group(1));
    }

    private String log() {
        try {
            return Files.readString(directory.resolve("log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String get(String path, String... headers) throws IOException {
        try (Socket socket = connect(webPort)) {
            return exchange(socket, "GET " + path, "", headers);
        }
    }

    private JsonNode admin(String path) throws IOException {
        try (Socket socket = connect(adminPort)) {
            String response = exchange(socket, "GET " + path, "");
            return new ObjectMapper().readTree(response.substring(response.indexOf("\r\n\r\n")));
        }
    }

    private void post(String path, String json) throws IOException {
        try (Socket socket = connect(adminPort)) {
            assertThat(exchange(
                            socket,
                            "POST " + path,
                            json,
                            "Content-Type: application/json",
                            "Content-Length: " + json.length()))
                    .startsWith("HTTP/1.1 200");
        }
    }

    private static Socket connect(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout((int) PATIENCE.toMillis());
        return socket;
    }

    /** Returns the head and the body. The JDK's clients would hide a broken connection by retrying. */
    private static String exchange(Socket socket, String methodAndPath, String body, String... headers)
            throws IOException {
        List<String> lines = new ArrayList<>(List.of(methodAndPath + " HTTP/1.1", "Host: localhost"));
        lines.addAll(List.of(headers));
        socket.getOutputStream().write((String.join("\r\n", lines) + "\r\n\r\n" + body).getBytes(UTF_8));
        DataInputStream in = new DataInputStream(socket.getInputStream());
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            head.append((char) in.readUnsignedByte());
        }
        Matcher length = CONTENT_LENGTH.matcher(head);
        assertThat(length.find()).as("a length in %s", head).isTrue();
        return head + new String(in.readNBytes(Integer.parseInt(length.group(1))), UTF_8);
    }

    private static void assertEchoes(Socket relay, String text) throws IOException {
        relay.getOutputStream().write(text.getBytes(UTF_8));
        assertThat(relay.getInputStream().readNBytes(text.length()))
                .asString(UTF_8)
                .isEqualTo(text);
    }
}
