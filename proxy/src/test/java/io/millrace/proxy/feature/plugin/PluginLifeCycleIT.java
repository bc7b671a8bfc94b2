package io.millrace.proxy.feature.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.JdbcFilter;
import io.millrace.proxy.testing.PluginJars;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ResourceFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ExpectedLog("reload refused|millrace.yaml|\\(text\\)")
final class PluginLifeCycleIT extends PluginFixture {
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> release = new CompletableFuture<>();

    private HttpFilter numbered(PluginContext context) {
        long number = context.number("n", 0);
        if (number < 0) {
            throw new IllegalArgumentException("n is negative");
        }
        events.add("create " + number);
        return new HttpFilter() {
            private volatile boolean closed;

            @Override
            public FilterResult onRequest(FilterRequest request) throws Exception {
                if (request.path().equals("/waits")) {
                    events.add("waits");
                    release.get();
                }
                return FilterResult.respond(200, closed ? "closed" : "n" + number);
            }

            @Override
            public void close() {
                closed = true;
                events.add("close " + number);
            }
        };
    }

    private static String route(String settings) {
        return "pool: app, filters: { name: test, timeout: 1m, settings: {\n  " + settings + " } }";
    }

    @Test
    void wrongSettingsNameTheirLineAndChangeNothing() throws IOException {
        start(route("n: 1234567"), this::numbered);
        Map.of(
                        "n: secret",
                        ":6:.*invalid setting \"n\"",
                        "m: secret",
                        ":6:.*unknown setting \"m\"",
                        "n: [ secret ]",
                        ":6:.*wrong type",
                        "n: -1",
                        ":5:.*filter test: n is negative",
                        "n: 1, n: 2",
                        ":6:.*duplicate")
                .forEach((settings, message) -> assertThatThrownBy(() -> millrace.reload(config(route(settings))))
                        .hasMessageFindingMatch(message)
                        .hasMessageNotContaining("secret"));
        assertThatThrownBy(() -> millrace.reload(config("pool: app, filters: tset")))
                .hasMessageContaining("unknown filter \"tset\" (expected: filter test)");
        millrace.reload();

        assertThat(get("/").text()).isEqualTo("n1234567");
        assertThat(admin("GET /config")).doesNotContain("1234567");
        millrace.close();
        assertThat(events).containsExactly("create 1234567", "create 0", "close 0", "close 1234567");
    }

    @Test
    void aReplacedFilterServesItsLastRequestsBeforeItCloses() throws IOException {
        start(route("n: 1"), this::numbered);
        try (RawClient waits = connect().send(request("/waits"));
                RawClient slow = connect()) {
            Await.until("the call", () -> events.contains("waits"));
            millrace.reload(config(route("n: 2")));
            slow.exchange(request("/") + "GET / HTTP/1.1\r\n");
            assertThat(get("/").text()).isEqualTo("n2");
            millrace.reload(config(route("n: 3")));
            Await.until("the close", () -> events.contains("close 2"));
            release.complete(null);

            assertThat(waits.response().text()).isEqualTo("n1");
            assertThat(slow.exchange("Host: a\r\n\r\n").text()).isEqualTo("n2");
        }
        millrace.close();
        assertThat(events)
                .filteredOn(event -> event.startsWith("close"))
                .containsExactlyInAnyOrder("close 1", "close 2", "close 2", "close 3");
    }

    @Test
    void aReloadFollowsAChangedFile() throws IOException {
        Files.writeString(directory.resolve("text"), "one");
        start(route("from: text"), context -> {
            FilterResult result = FilterResult.respond(200, Files.readString(context.file("from")));
            return request -> result;
        });
        Files.writeString(directory.resolve("text"), "other");
        millrace.reload();

        assertThat(get("/").text()).isEqualTo("other");
    }

    private String withJars(String jars) {
        return config("pool: app, filters: resource") + "plugins: [ " + jars + " ]\n";
    }

    private void writeJar(String name, String version) throws IOException {
        PluginJars.write(directory.resolve(name), ResourceFilter.class, Map.of("my version+", version));
    }

    @Test
    @ExpectedLog("has changed|roll")
    void aJarIsIsolatedAndOutlastsItsFile() throws IOException {
        writeJar("1.jar", "one");
        writeJar("2.jar", "two");
        millrace = builder.file(write(withJars("1.jar"))).start();
        Files.writeString(directory.resolve("1.jar"), "overwritten");

        assertThat(get("/java.sql.Driver").status()).isEqualTo(200);
        assertThat(get("/tools.jackson.databind.ObjectMapper").status()).isEqualTo(404);
        assertThat(get("/io.millrace.proxy.Millrace").status()).isEqualTo(404);
        assertThat(admin("GET /status")).contains("1.jar has changed");
        millrace.reload(withJars("2.jar"));
        assertThat(get("/my%20version+").text()).isEqualTo("two");
        admin("POST /rollback");
        assertThat(get("/my%20version+").text()).isEqualTo("one");
        assertThat(admin("GET /metrics")).containsPattern("millrace_plugin_events_total.*lookups.* 5");
    }

    @Test
    @ExpectedLog("roll|refused|unknown filter|Missing")
    void jdbcDriversComeAndGoWithTheirJar() throws IOException {
        for (String jar : List.of("1.jar", "2.jar", "3.jar")) {
            PluginJars.write(
                    directory.resolve(jar),
                    JdbcFilter.class,
                    Map.of("META-INF/services/java.sql.Driver", "Missing\n" + JdbcFilter.TestDriver.class.getName()));
        }
        String config = config("pool: app, filters: jdbc");
        millrace = builder.file(write(config + "plugins: [ 1.jar ]")).start();
        millrace.reload(config + "plugins: [ 2.jar ]");
        assertThat(get("/").text()).isEqualTo("2.jar");
        admin("POST /rollback");
        assertThat(get("/").text()).isEqualTo("1.jar");

        assertThatThrownBy(() -> millrace.reload(withJars("3.jar"))).hasMessageContaining("unknown filter");
        assertThat(System.getProperties())
                .containsKeys("driver.1.jar", "driver.2.jar")
                .doesNotContainKey("driver.3.jar");
        // On the thread of the reload, a driver that hangs would block all later reloads.
        assertThat(System.clearProperty("driver.releasedBy")).isEqualTo("millrace-plugin-loader");
        millrace.close();
        assertThat(System.getProperties()).doesNotContainKeys("driver.1.jar", "driver.2.jar");
    }

    @Test
    void checkNamesEachBrokenJar() throws IOException {
        String services = "META-INF/services/" + FilterFactory.class.getName();
        writeJar("1.jar", "one");
        writeJar("2.jar", "two");
        PluginJars.write(directory.resolve("empty.jar"), ResourceFilter.class, Map.of(services, ""));
        PluginJars.write(directory.resolve("typo.jar"), ResourceFilter.class, Map.of(services, "Typo"));
        Path file = write(withJars("1.jar, 2.jar, empty.jar, typo.jar, missing.jar, millrace.yaml"));
        Loading files = new Loading();
        new PluginFeature().checkFiles(((ConfigReader.Valid) ConfigReader.readFile(file)).config(), files);

        assertThat(files.problems())
                .zipSatisfy(
                        List.of("is also in", "has no plug-in", "Typo not found", "no such file", "zip"),
                        (problem, text) -> assertThat(problem.toString()).contains(file + ":8:", text));
    }

    @Test
    @Tag("config")
    @ExpectedLog("has not closed|failed to close")
    void aCloseThatHangsAfterAReloadIsInterrupted() throws IOException {
        CountDownLatch interrupted = new CountDownLatch(1);
        start(new HttpFilter() {
            @Override
            public FilterResult onRequest(FilterRequest request) {
                return FilterResult.proceed();
            }

            @Override
            public void close() throws InterruptedException {
                try {
                    interrupted.await();
                } finally {
                    interrupted.countDown();
                }
            }
        });
        millrace.reload(config("pool: app"));

        Await.passed(interrupted);
    }
}
