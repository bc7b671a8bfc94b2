package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After any series of changes, a node must behave as one that started with the last configuration. */
@Tag("config")
class ConfigReuseIT {
    private static final String FILE = """
            listeners:
              - { name: web, bind: 127.0.0.1:0, protocol: http, routes: [ { match: { path: /file }, respond: { status: 200 } } ] %s }
            """;

    private final Random random = new Random(7);

    private String pick(String... options) {
        return options[random.nextInt(options.length)];
    }

    private String route(int number) {
        return "{ %s match: { %s path: %s, method: [ GET, M%s ] }, %s %s }"
                .formatted(
                        pick("", "name: r" + number + ","),
                        pick("", "host: a.test,", "host: b.test,", "host: '*.test',"),
                        pick("/", "/x", "/x/y"),
                        (char) ('A' + number),
                        pick(
                                "pool: p0",
                                "pool: p1",
                                "respond: { status: 201 }",
                                "split: [ { pool: p0, weight: 0 }, { pool: p1, weight: 1 } ]"),
                        pick(
                                "",
                                "",
                                ", max-body: 1KiB",
                                ", access: { deny: [ 127.0.0.0/8 ] }",
                                ", response-headers: { set: { X-Route: r" + number + " } }"));
    }

    @Test
    void aChangedNodeEqualsAFreshOne() throws Exception {
        try (RecordingBackend one = RecordingBackend.start(BackendScript.ok("one"));
                RecordingBackend two = RecordingBackend.start(BackendScript.ok("two"));
                TestNode node = TestNode.start(1, FILE.formatted(""))) {
            TestExtension extension = new TestExtension(node.node());
            String[] routes = {route(0), route(1), route(2), route(3), route(4)};
            List<Integer> order = new ArrayList<>(List.of(0, 1, 2, 3, 4));
            String[] endpoints = {one.address(), two.address()};
            for (int step = 0; step < 60; step++) {
                int number = random.nextInt(routes.length);
                switch (random.nextInt(4)) {
                    case 0 -> routes[number] = route(number);
                    case 1 -> endpoints[number % 2] = pick(one.address(), two.address());
                    case 2 -> Collections.shuffle(order, random);
                    default ->
                        node.reload(FILE.formatted(pick("", ", route-order: file")
                                + pick("", ", response-headers: { set: { X-Step: s" + step + " } }")));
                }
                extension.add("""
                        listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, routes: %s } ]
                        pools: [ { name: p0, endpoints: [ %s ] }, { name: p1, endpoints: [ %s ] } ]
                        """.formatted(
                                order.stream().skip(1).map(each -> routes[each]).toList(), endpoints[0], endpoints[1]));
                Node fresh = Node.start(node.node().inForce().config());
                try {
                    assertThat(behavior(node.node())).as("step %d", step).isEqualTo(behavior(fresh));
                } finally {
                    fresh.stop(Duration.ZERO);
                }
            }
        }
    }

    private String listed(int number, Path directory) {
        return "      - { match: { host: %s, path: %s, method: [ GET, M%s ] }, %s %s }\n"
                .formatted(
                        pick("a.test", "a.test", "b.test", "b.test", "[ a.test, b.test ]", "'*.test'"),
                        pick("/", "/x", "/x/*", "/x/y"),
                        (char) ('A' + number),
                        pick(
                                "pool: p0",
                                "pool: p1",
                                "pool: missing",
                                "static: '" + directory + "'",
                                "respond: { status: 201, headers: { X-Route: a, X-Step: b } }"),
                        pick(
                                "",
                                "",
                                ", access: { deny: [ 127.0.0.0/8 ] }",
                                ", auth: { basic: { users: 'sample:$apr1$sample$A47mHn0dG9JsQkFD40wEG/' } }",
                                ", response-headers: { set: { X-Route: r" + number + " } }"));
    }

    @Test
    void aNodeWhoseFileWasEditedEqualsAFreshOne(@TempDir Path directory) throws Exception {
        String text = """
                node: { workers: 1 }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    route-order: %s
                    routes:
                      - { respond: { status: 418 }, match: { host: other } }
                %spools:
                  - { name: p0, endpoints: [ %s ] }
                  - { name: p1, endpoints: [ %s ] }
                """;
        Path www = Files.createDirectory(directory.resolve("www"));
        Path file = directory.resolve("millrace.yaml");
        try (RecordingBackend one = RecordingBackend.start(BackendScript.ok("one"));
                RecordingBackend two = RecordingBackend.start(BackendScript.ok("two"));
                TestNode node = TestNode.start(1, FILE.formatted(""))) {
            Files.writeString(file, text.formatted("file", "", one.address(), one.address()));
            ConfigReader.Valid running = (ConfigReader.Valid) ConfigReader.readFile(file);
            List<String> routes = new ArrayList<>(Collections.nCopies(8, ""));
            int accepted = 0;
            for (int step = 0; step < 60; step++) {
                List<String> edited = new ArrayList<>(routes);
                int number = random.nextInt(routes.size());
                edited.set(number, random.nextInt(5) == 0 ? "" : listed(number, www));
                Files.writeString(www.resolve("x"), "step " + step);
                Files.writeString(
                        file,
                        text.formatted(
                                step < 30 ? "file" : "specific",
                                String.join("", edited),
                                one.address(),
                                pick(one.address(), two.address(), two.address())));
                if (!(ConfigReader.rereadFile(file, running, () -> {}) instanceof ConfigReader.Valid valid)) {
                    continue;
                }
                node.node().reload(valid.config());
                running = valid;
                routes = edited;
                accepted++;

                Node fresh = Node.start(((ConfigReader.Valid) ConfigReader.readFile(file)).config());
                try {
                    assertThat(behavior(node.node())).as("step %d", step).isEqualTo(behavior(fresh));
                } finally {
                    fresh.stop(Duration.ZERO);
                }
            }
            assertThat(accepted).isBetween(30, 59);
        }
    }

    private static List<String> behavior(Node node) throws IOException {
        List<String> seen = new ArrayList<>();
        for (String host : List.of("a.test", "b.test", "other")) {
            for (String path : List.of("/", "/x", "/x/y", "//x")) {
                try (RawClient client = RawClient.connect(node.addresses("web").get(0))) {
                    WireResponse response = client.exchange("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
                    seen.add(host + path + " " + response.status() + " " + response.text()
                            + response.fields().all("X-Route")
                            + response.fields().all("X-Step"));
                }
            }
        }
        node.meters().getMeters().stream()
                .map(meter -> meter.getId().toString())
                .sorted()
                .forEach(seen::add);
        node.health()
                .pools()
                .forEach(pool -> pool.members()
                        .forEach(member -> seen.add(pool.name() + member.plan().name())));
        return seen;
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "specific"})
    void anEditedTableRoutesAsANewOne(String order) {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < 120; i++) {
            texts.add(
                    "{ name: r%d, match: { host: %s, path: %s, method: [ GET, M%c%c ] }, respond: { status: 200 } %s }"
                            .formatted(
                                    i,
                                    i % 15 == 0
                                            ? "'*.test'"
                                            : i % 7 == 0 ? "[ h1.test, h2.test ]" : "h" + random.nextInt(30) + ".test",
                                    pick("/", "/x", "/x/y", "/a%40b") + (i % 17 == 1 ? ", scheme: http" : ""),
                                    'A' + i / 26,
                                    'A' + i % 26,
                                    i % 11 == 0 ? ", access: { deny: [ 10.0.0.0/8 ] }" : ""));
        }
        ListenerConfig all = TestNode.config(
                        1,
                        "listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, route-order: " + order
                                + ", routes: " + texts + " } ]")
                .listeners()
                .get(0);
        CompiledRoutes<String> compiled = new CompiledRoutes<>(FilePresence.BLOCKING);
        List<RouteConfig> routes = new ArrayList<>();
        for (int step = 0; step < 600; step++) {
            do {
                RouteConfig route = all.routes().get(random.nextInt(texts.size()));
                if (!routes.remove(route) || random.nextInt(10) == 0) {
                    routes.add(random.nextInt(routes.size() + 1), route);
                }
            } while (random.nextInt(3) == 0);
            ListenerConfig listener = all.with(routes, null);
            RouteTable<String> edited = compiled.update(
                    listener, Pools.none(1, 1), CompiledRoutes.Reuse.ALL, (route, scope) -> route.label());
            RouteTable<String> fresh = RouteTables.of(listener, FilePresence.BLOCKING, RouteConfig::label);
            for (int host = 0; host <= 30; host++) {
                byte[] text = ("GET " + pick("/", "/x", "/x/y", "//x", "/a@b") + " HTTP/1.1\r\nHost: h" + host
                                + ".test\r\n\r\n")
                        .getBytes(StandardCharsets.US_ASCII);
                RequestHead head = new RequestHead(RouteTables.headRules(listener));
                System.arraycopy(text, 0, head.room(text.length), 0, text.length);
                head.fed(text.length);
                head.advance();
                RouteRequest request = new RouteRequest().set(head);
                assertThat(edited.match(request)).as("step %d", step).isEqualTo(fresh.match(request));
                assertThat(edited.otherReadingsOrNull(request, edited.route(request)))
                        .as("step %d", step)
                        .isEqualTo(fresh.otherReadingsOrNull(request, fresh.route(request)));
            }
        }
    }

    @Test
    void aReloadCompilesOnlyChangedRoutesAndThoseWhoseConditionFails(@TempDir Path root) {
        String text = """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - { match: { path: /files }, static: { root: '%s' } }
                      - { match: { path: /changed }, pool: a, max-body: %dKiB }
                      - { match: { path: /same }, pool: a, rate-limit: { rate: 1/s } }
                pools: [ { name: a, endpoints: [ 127.0.0.1:1 ] } ]
                """;
        CompiledRoutes<Boolean> routes = new CompiledRoutes<>(FilePresence.BLOCKING);
        List<String> compiled = new ArrayList<>();
        Config changed = TestNode.config(1, text.formatted(root, 2));
        Map<String, Object> sources = new HashMap<>(Map.of("/files", 1, "/changed", 1, "/same", 1));
        Consumer<Config> reload = config -> routes.update(
                config.listeners().get(0), Pools.none(1, 1), CompiledRoutes.Reuse.CURRENT, (route, scope) -> {
                    scope.follow(() -> sources.get(route.label()));
                    return compiled.add(route.label());
                });

        reload.accept(TestNode.config(1, text.formatted(root, 1)));
        reload.accept(changed);
        reload.accept(changed);
        sources.put("/files", 2);
        reload.accept(changed);
        reload.accept(changed);

        assertThat(compiled).containsExactly("/files", "/changed", "/same", "/changed", "/files");
    }

    @Test
    void onlyTheRoutesOfAChangedPoolAreCompiledAgain() {
        String text = """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes: [ { match: { path: /a }, pool: a }, { match: { path: /b }, pool: b, max-body: 1KiB } ]
                pools: [ { name: a, endpoints: [ 127.0.0.1:%d ] }, { name: b, endpoints: [ 127.0.0.1:1 ] } ]
                """;
        CompiledRoutes<Boolean> routes = new CompiledRoutes<>(FilePresence.BLOCKING);
        Pools pools = Pools.none(1, 1);
        List<String> compiled = new ArrayList<>();
        for (int port : new int[] {1, 1, 2}) {
            Config config = TestNode.config(1, text.formatted(port));
            pools = pools.next(config.pools(), null, Map.of());
            routes.update(
                    config.listeners().get(0),
                    pools,
                    CompiledRoutes.Reuse.ALL,
                    (route, scope) -> compiled.add(route.label()));
        }
        assertThat(compiled).containsExactly("/a", "/b", "/a");
    }
}
