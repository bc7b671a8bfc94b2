package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader.Invalid;
import io.millrace.proxy.config.ConfigReader.Result;
import io.millrace.proxy.config.ConfigReader.Valid;
import io.millrace.proxy.config.schema.Outline;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.SectionCache;
import io.millrace.proxy.config.value.AccessFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file that was reached by small edits gives what the library and all checks give without any cache. */
class EditedFileTest {
    private static final long SEED = Long.getLong("seed", 115);
    private static final int STEPS = Integer.getInteger("steps", 400);

    /** The anchor is on the listener, because a list with an anchor is not split into items. */
    private static final String MAIN = """
            {top}x-shared: &shared { max-body: {size} }
            networks: { office: [ {block} ] }
            include: sites/more.yaml
            listeners:
              - &web
                name: web
                bind: 127.0.0.1:0
                protocol: https
                route-order: {order}
                path-form: {form}
                tls:
                  certificates:
                    - default.pem
            {certificates}    routes:
                  - { match: { host: fixed.test }, pool: p0 }
            {routes}{second}pools:
              - { name: p0, endpoints: [ 127.0.0.1:1 ] }
            {pools}""";

    private static final String INCLUDED = """
            listeners:
              - name: web
                tls:
                  certificates:
                    - included.pem
                routes:
                  - { match: { host: included.test }, pool: p0 }
            {more}""";

    private static final Map<String, List<String>> SETTINGS = Map.of(
            "top", List.of("", "# a line\n", "node: { zone: a }\n"),
            "size", List.of("1KiB", "2KiB", "wrong"),
            "block", List.of("10.1.0.0/16", "10.2.0.0/16"),
            "form", List.of("normalized", "raw", "decoded"),
            "second", List.of("", "  - { <<: *web, name: second }\n"));

    private final Random random = new Random(SEED);

    @TempDir
    Path directory;

    private String pick(String... options) {
        return options[random.nextInt(options.length)];
    }

    private String route() {
        String match = "host: %s, %s%s"
                .formatted(
                        random.nextInt(4) > 0
                                ? "h" + random.nextInt(8)
                                : pick("'*.test'", "'*'", "a.test", "off", "[ h1, h2 ]", "[ h2, h3 ]", "[ h4, '*.b' ]"),
                        pick(
                                "",
                                "path: /",
                                "path: /x",
                                "path: /x/",
                                "path: /x/*",
                                "path: /x/y",
                                "path: /a*b",
                                "path: /%20",
                                "path-regex: ^/x",
                                "path-regex: ."),
                        pick("", "", "", ", method: GET", ", scheme: https"))
                .replace(", ,", ",");
        String more = random.nextBoolean()
                ? ""
                : pick(
                        "name: h" + random.nextInt(4),
                        "name: h" + random.nextInt(4),
                        "<<: *shared",
                        "access: { allow: [ office ] }",
                        "error-pages: [ { status: 503, file: page.html } ]",
                        "filters: [ audit ]",
                        "priority: low",
                        "max-body: wrong");
        String action = random.nextInt(8) == 0 ? "static: www" : "pool: p" + random.nextInt(3);
        return random.nextBoolean()
                ? "      - { match: { %s }, %s, %s }\n".formatted(match, action, more)
                : "      - match: { %s }\n        %s\n        %s\n".formatted(match, action, more);
    }

    private String pool() {
        return "  - { name: p%d, endpoints: [ '%s127.0.0.1:1' ] %s }\n"
                .formatted(
                        1 + random.nextInt(3),
                        pick("", "", "http://"),
                        pick(
                                "",
                                "",
                                ", tls: { server-name: a.test, ca: ca.pem }",
                                ", failover: { prefer-local: true }",
                                ", overload: on",
                                ", health-check: { type: command, command: [ '" + directory.resolve("check")
                                        + "' ] }"));
    }

    private void edit(List<String> lines, int most, Supplier<String> line) {
        String removed = lines.isEmpty() || random.nextInt(most) >= lines.size()
                ? null
                : lines.remove(random.nextInt(lines.size()));
        if (removed == null || random.nextBoolean()) {
            lines.add(random.nextInt(lines.size() + 1), removed == null || random.nextBoolean() ? line.get() : removed);
        }
    }

    private Map<String, List<String>> edited(Map<String, List<String>> parts) {
        Map<String, List<String>> next = new HashMap<>();
        parts.forEach((name, lines) -> next.put(name, new ArrayList<>(lines)));
        do {
            switch (random.nextInt(10)) {
                case 0 -> {
                    String name = pick("top", "size", "block", "form", "second");
                    next.put(name, List.of(pick(SETTINGS.get(name).toArray(String[]::new))));
                }
                case 1 ->
                    edit(
                            next.get("certificates"),
                            5,
                            () -> "        - %sc%d.pem\n".formatted(pick("", "certificate: "), random.nextInt(6)));
                case 2, 3 -> edit(next.get("pools"), 5, this::pool);
                case 4 -> edit(next.get("more"), 6, this::route);
                default -> edit(next.get("routes"), 30, this::route);
            }
        } while (random.nextInt(4) == 0);
        return next;
    }

    private Path write(Map<String, List<String>> parts) throws IOException {
        Files.writeString(directory.resolve("page.html"), pick("one", "two"));
        keep("www", random.nextInt(20) > 0);
        keep("sites/included.pem", random.nextInt(4) == 0);
        directory.resolve("check").toFile().setExecutable(random.nextInt(20) > 0);
        Files.writeString(directory.resolve("sites/more.yaml"), filled(INCLUDED, parts));
        return Files.writeString(directory.resolve("main.yaml"), filled(MAIN, parts));
    }

    private void keep(String name, boolean exists) throws IOException {
        Files.deleteIfExists(directory.resolve(name));
        if (exists) {
            Files.createDirectories(directory.resolve(name));
        }
    }

    private static String filled(String template, Map<String, List<String>> parts) {
        String text = template;
        for (Map.Entry<String, List<String>> part : parts.entrySet()) {
            text = text.replace("{" + part.getKey() + "}", String.join("", part.getValue()));
        }
        return text;
    }

    @ParameterizedTest
    @ValueSource(strings = {"specific", "file"})
    void anySeriesOfEditsGivesTheResultOfAFullReading(String order) throws IOException {
        Files.createDirectory(directory.resolve("sites"));
        Files.createFile(directory.resolve("check"));
        Map<String, List<String>> parts = new HashMap<>(Map.of("order", List.of(order)));
        SETTINGS.forEach((name, options) -> parts.put(name, List.of(options.getFirst())));
        List.of("certificates", "routes", "more", "pools").forEach(name -> parts.put(name, List.of()));
        Valid running = (Valid) ConfigReader.readFile(write(parts));
        int accepted = 0;
        int warned = 0;
        for (int step = 0; step < STEPS; step++) {
            Map<String, List<String>> next = edited(parts);
            Path file = write(next);

            Result reread = ConfigReader.rereadFile(file, running, () -> {});

            assertThat(content(reread))
                    .as("seed %d, step %d:%n%s", SEED, step, Files.readString(file))
                    .isEqualTo(content(readWithoutCache(file)));
            if (reread instanceof Valid valid) {
                running = valid;
                parts.putAll(next);
                accepted++;
                warned += valid.warnings().toString().contains("can never match") ? 1 : 0;
            }
        }
        assertThat(accepted).isBetween(STEPS / 4, STEPS * 9 / 10);
        assertThat(warned).isGreaterThan(STEPS / 20);
    }

    private static Result readWithoutCache(Path file) throws IOException {
        Reading reading = new Reading(file.toString(), Map.of());
        Outline whole = Outline.of(Files.readAllBytes(file), reading);
        return ConfigReader.read(
                whole,
                null,
                reading,
                document -> new ConfigText(
                        file.toString(),
                        whole.text(),
                        null,
                        document,
                        AccessFiles.finish(reading),
                        Map.of(),
                        new SectionCache()));
    }

    /** Origins are all equal, so their positions are compared apart. */
    private static List<?> content(Result result) {
        if (!(result instanceof Valid valid)) {
            return List.of(((Invalid) result).problems(), String.valueOf(((Invalid) result).sha256()));
        }
        List<ConfigProblem> origins = valid.config().listeners().getFirst().tls().certificates().stream()
                .map(files -> files.chain().origin().problem(""))
                .collect(Collectors.toList());
        valid.config().pools().stream()
                .filter(pool -> pool.upstream().tls() != null)
                .forEach(pool -> origins.add(pool.upstream().tls().ca().origin().problem("")));
        return List.of(valid.config(), origins, valid.warnings(), valid.text().sha256());
    }

    private Path sites(int count, String top, String order) throws IOException {
        return Files.writeString(directory.resolve("main.yaml"), """
                x-shared: &shared { close-on-down: true }
                networks: { office: [ 10.1.0.0/16 ] }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: https
                    route-order: %s
                %s
                    tls:
                      certificates:
                %s    routes:
                %s
                pools:
                %s""".formatted(
                        order,
                        top,
                        each(count, "        - s%d.pem\n"::formatted),
                        each(count, "      - { match: { host: s%d, path: /a/* }, pool: s%<d }\n"::formatted),
                        each(count, "  - { name: s%d, <<: *shared, endpoints: [ 'http://10.0.0.1' ] }\n"::formatted)));
    }

    private static String each(int count, IntFunction<String> line) {
        return IntStream.range(0, count)
                .mapToObj(number -> line.apply(count - 1 - number))
                .collect(Collectors.joining());
    }

    @ParameterizedTest
    @ValueSource(strings = {"specific", "file"})
    void aNewSiteAtTheTopCostsFewStepsAndKeepsAllOtherObjects(String order) throws IOException {
        Valid first = (Valid) ConfigReader.readFile(sites(500, "", order));
        AtomicInteger steps = new AtomicInteger();

        Valid next = (Valid) ConfigReader.rereadFile(sites(501, "\n\n", order), first, steps::incrementAndGet);

        assertThat(steps).hasValueLessThan(50);
        ListenerConfig before = first.config().listeners().getFirst();
        ListenerConfig after = next.config().listeners().getFirst();
        for (int site = 0; site < 500; site++) {
            assertThat(after.routes().get(site + 1)).isSameAs(before.routes().get(site));
            assertThat(after.tls().certificates().get(site + 1))
                    .isSameAs(before.tls().certificates().get(site));
            assertThat(next.config().pools().get(site + 1))
                    .isSameAs(first.config().pools().get(site));
        }
    }

    @Test
    void theLimitOnComparisonsEndsTheSameWarnings() throws IOException {
        // Routes for one host cost the square of their number. With enough of them, the last one gets no warning.
        IntFunction<String> text = count -> """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    route-order: file
                    routes:
                %s      - { match: { host: b }, respond: { status: 200 } }
                      - { match: { host: b }, respond: { status: 201 } }
                """.formatted(each(
                count, "      - { match: { host: a, path: /%d }, respond: { status: 200 } }\n"::formatted));
        Path file = Files.writeString(directory.resolve("main.yaml"), text.apply(1));
        Valid running = (Valid) ConfigReader.readFile(file);
        List<Integer> warnings = new ArrayList<>();

        for (int count : List.of(800, 800, 1)) {
            running = (Valid) ConfigReader.rereadFile(Files.writeString(file, text.apply(count)), running, () -> {});
            warnings.add(running.warnings().size());
        }

        assertThat(warnings).containsExactly(0, 0, 1);
    }
}
