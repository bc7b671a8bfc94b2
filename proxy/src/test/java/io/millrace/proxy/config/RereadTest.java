package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader.Invalid;
import io.millrace.proxy.config.ConfigReader.Result;
import io.millrace.proxy.config.ConfigReader.Valid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reading that reuses routes and pools gives what a fresh one gives. */
class RereadTest {
    private static final long SEED = 84;
    private static final String FILE = """
            x-shared: &shared { max-body: %s }
            networks: { office: [ %s ] }
            include: pools.yaml
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                path-form: %s
                routes:
            %s
            """;

    private final Random random = new Random(SEED);

    @TempDir
    Path directory;

    private String pick(String... options) {
        return options[random.nextInt(options.length)];
    }

    private String route() {
        return "      - { match: { host: %s, path: %s }, pool: p%d %s }%s"
                .formatted(
                        pick("a.test", "b.test", "c.test", "'*.test'", "'off'", "off"),
                        pick("/", "/x", "/x/y", "/z/*", "/w", "/a*b"),
                        random.nextInt(2),
                        pick(
                                "",
                                ", <<: *shared",
                                ", access: { allow: [ office ] }",
                                ", access: { allow: [ 10.0.0.0/8 ] }",
                                ", error-pages: [ { status: 503, file: page.html } ]",
                                ", filters: [ audit ]",
                                ", max-body: wrong"),
                        pick("", "\n"));
    }

    private String pool(int number) {
        return "  - { name: p%d, endpoints: [ '%s127.0.0.1:1' ] %s }\n"
                .formatted(
                        number,
                        pick("", "", "http://"),
                        pick("", "", "", ", tls: { server-name: a.test, ca: ca.pem }"));
    }

    private Path write(List<String> routes) throws IOException {
        Files.writeString(directory.resolve("page.html"), pick("one", "two"));
        Files.writeString(
                directory.resolve("pools.yaml"),
                "pools:\n" + pick("", pool(2)) + pool(0) + pool(random.nextInt(10) == 0 ? 3 : 1));
        return write(FILE.formatted(
                pick("1KiB", "2KiB"),
                pick("10.1.0.0/16", "10.2.0.0/16"),
                pick("raw", "normalized"),
                String.join("\n", routes)));
    }

    private Path write(String text) throws IOException {
        return Files.writeString(directory.resolve("main.yaml"), text);
    }

    @Test
    void anySeriesOfEditsGivesTheResultOfAFreshReading() throws IOException {
        Valid running = (Valid) ConfigReader.readFile(write(sites("a")));
        List<String> routes = List.of();
        int accepted = 0;
        for (int step = 0; step < 200; step++) {
            List<String> edited = new ArrayList<>(routes);
            if (edited.size() > 3) {
                edited.remove(random.nextInt(edited.size()));
            }
            edited.add(route());
            Collections.rotate(edited, random.nextInt(2));
            Path file = write(edited);

            Result reread = ConfigReader.rereadFile(file, running, () -> {});

            assertThat(content(reread))
                    .as("seed %d, step %d", SEED, step)
                    .isEqualTo(content(ConfigReader.readFile(file)));
            if (reread instanceof Valid valid) {
                running = valid;
                routes = edited;
                accepted++;
            }
        }
        assertThat(accepted).isBetween(80, 180);
    }

    /** The text has the positions that {@code equals} ignores. */
    private static List<?> content(Result result) {
        return result instanceof Valid valid
                ? List.of(valid.config(), valid.config().toString(), valid.warnings())
                : ((Invalid) result).problems();
    }

    private static String sites(String... names) {
        StringBuilder routes = new StringBuilder();
        StringBuilder pools = new StringBuilder();
        for (String name : names) {
            routes.append("{ match: { host: %s }, pool: %s, access: { deny: 10.0.0.1 } },\n".formatted(name, name));
            pools.append("{ name: %s, endpoints: [ 127.0.0.1:1 ] },\n".formatted(name));
        }
        return "{ listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, routes: [ %s ] } ], pools: [ %s ] }"
                .formatted(routes, pools);
    }

    @Test
    void routesAndPoolsThatOnlyMoveStayTheSameObjects() throws IOException {
        Valid first = (Valid) ConfigReader.readFile(write(sites("a")));

        // The host "off" has a warning.
        for (String added : List.of("b", "off")) {
            Config next = ((Valid) ConfigReader.rereadFile(write(sites(added, "a")), first, () -> {})).config();

            assertThat(next.pools().get(1)).isSameAs(first.config().pools().get(0));
            assertThat(next.listeners().get(0).routes().get(1))
                    .isSameAs(first.config().listeners().get(0).routes().get(0));
        }
    }

    private Path listener(String... routes) throws IOException {
        return write("""
                pools: [ { name: p, endpoints: [ 127.0.0.1:1 ] } ]
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - %s
                """.formatted(String.join("\n      - ", routes)));
    }

    @Test
    void aHostNamedAnyIsNoDuplicateOfARouteForAllHosts() throws IOException {
        Valid first = (Valid) ConfigReader.readFile(listener("{ pool: p }"));
        Path file = listener("{ pool: p }", "{ match: { host: any }, pool: p }");

        Result reread = ConfigReader.rereadFile(file, first, () -> {});

        assertThat(reread).isInstanceOf(Valid.class);
        assertThat(content(reread)).isEqualTo(content(ConfigReader.readFile(file)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ pool: p, auth: { forward: { pool: p, headers: { %s } } } }",
                "{ pool: p, request-headers: { set: { %s } } }",
                "{ respond: { headers: { %s } } }"
            })
    void anotherOrderOfHeadersIsAnotherConfiguration(String route) throws IOException {
        Valid first = (Valid) ConfigReader.readFile(listener(route.formatted("X-A: a, X-B: b")));

        Valid next = (Valid) ConfigReader.rereadFile(listener(route.formatted("X-B: b, X-A: a")), first, () -> {});

        assertThat(next.config().listeners()).isNotEqualTo(first.config().listeners());
    }

    @Test
    void aRouteThatContainsItselfIsRefused() {
        assertThat(ConfigReader.read("test", "listeners: [ { routes: [ &route { match: [ *route, *route ] } ] } ]"))
                .isInstanceOf(Invalid.class);
    }
}
