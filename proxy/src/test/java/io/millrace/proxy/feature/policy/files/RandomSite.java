package io.millrace.proxy.feature.policy.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A file tree and the routes that serve and guard it, drawn from a seed. Each file contains its own path. */
final class RandomSite {
    /** The response header with the position of the route in {@link #routes}. */
    static final String ROUTE_HEADER = "X-Route";

    private static final List<String> DIRECTORIES = List.of("", "/staff", "/staff/open", "/a@b");
    private static final List<String> NAMES = List.of("/index.html", "/page.html", "/staff.html", "/a@b.html");
    private static final List<String> COPIES = List.of(".gz", ".br", ".zst");

    /** {@link RandomVisitor} passes each of them or not. */
    private static final List<String> GUARDS = List.of(
            "access: { allow: [ 127.0.0.2 ] }",
            "access: { deny: [ 127.0.0.2 ] }",
            "auth: { basic: { users-file: ann } }",
            "auth: { basic: { users-file: bob } }",
            "auth: { jwt: { issuer: me, audience: shop, keys: keys.json } }",
            "auth: { jwt: { issuer: me, audience: shop, keys: keys.json, scopes: [ admin ] } }",
            "auth: { forward: { pool: sso, path: /member } }",
            "auth: { forward: { pool: sso, path: /admin } }",
            "filters: members");

    private static final List<String> CONDITIONS = List.of(
            "host: a.test",
            "host: '*.test'",
            "method: GET",
            "scheme: http",
            "source: 127.0.0.2",
            "headers: { X-Beta: '1' }",
            "query: { beta: '1' }",
            "raw: { query: '' }",
            "file-exists: keys.json",
            "not: { source: 127.0.0.2 }");

    /** Part of the configuration, and the paths that it matches, in their plain spelling. */
    record Rule(String yaml, Predicate<String> paths) {}

    /** The paths under which clients request the files directly. */
    final List<String> files = new ArrayList<>();

    /** Those, and the paths that may lead to a file by an index, a suffix or a fallback. */
    final List<String> paths = new ArrayList<>();

    final List<Rule> routes = new ArrayList<>();

    private final Set<String> matches = new HashSet<>();
    private final Random random;
    private final boolean fileOrder;
    private final String mount;
    private final String listenerKeys;

    RandomSite(Random random) {
        this.random = random;
        fileOrder = random.nextBoolean();
        mount = oneOf("", "", "/app");
        listenerKeys = "path-form: " + oneOf("normalized", "raw", "decoded") + (fileOrder ? ", route-order: file" : "")
                + (random.nextInt(6) == 0 ? ", auth: { basic: { users-file: ann } }" : "");
        DIRECTORIES.forEach(directory -> drawFiles(mount + directory));
        Rule everything = unique(() -> below(mount));
        for (int left = 2 + random.nextInt(5); left > 0; left--) {
            drawRoute();
        }
        String rewrite = mount.isEmpty() ? "" : oneOf("", "{ prefix: / }", "{ regex: '^/app/(.*)', to: /$1 }");
        addRoute(everything, drawStatic(rewrite) + ", " + (random.nextInt(4) == 0 ? oneOf(GUARDS) : "auth: off"));
    }

    /** The path of the file of which this is a compressed copy; otherwise the same path. */
    static String original(String file) {
        return COPIES.stream().anyMatch(file::endsWith) ? file.substring(0, file.lastIndexOf('.')) : file;
    }

    /** Writes the two roots. A file and its copies are in the same one. */
    void write(Path directory) throws IOException {
        Files.createDirectories(directory.resolve("theme"));
        Files.createDirectories(directory.resolve("www/staff"));
        for (String file : files) {
            Path path = directory.resolve((file.contains("page") ? "theme" : "www") + file.substring(mount.length()));
            Files.createDirectories(path.getParent());
            Files.writeString(path, file);
        }
    }

    String listener() {
        return routes.stream()
                .map(Rule::yaml)
                .collect(Collectors.joining(
                        ",\n  ",
                        "{ name: web, bind: '127.0.0.1:0', protocol: http, access-log: off, " + listenerKeys
                                + ", routes: [\n  ",
                        " ] }"));
    }

    private void drawFiles(String directory) {
        Stream.of(directory, directory + "/", directory + "/missing")
                .filter(path -> !path.isEmpty())
                .forEach(paths::add);
        for (String name : NAMES) {
            if (name.equals("/index.html") || random.nextInt(3) == 0) {
                List<String> added = Stream.concat(
                                Stream.of(""), COPIES.stream().filter(copy -> random.nextInt(3) == 0))
                        .map(ending -> directory + name + ending)
                        .toList();
                files.addAll(added);
                paths.addAll(added);
                paths.add(directory + name.replace(".html", ""));
            }
        }
    }

    private void drawRoute() {
        switch (random.nextInt(8)) {
            case 0 ->
                addRoute(
                        unique(this::drawMatch),
                        "respond: { status: " + oneOf("403", "404", "410") + ", body: denied }");
            case 1, 2 ->
                addRoute(
                        unique(this::drawMatch),
                        drawStatic("") + oneOf("", ", auth: off", ", rate-limit: { by: source, rate: 100000/s }"));
            case 3 -> addRoute(unique(this::drawRawTarget), drawStatic("") + ", auth: off");
            default -> addRoute(unique(this::drawMatch), drawStatic("") + ", " + oneOf(GUARDS));
        }
    }

    private void addRoute(Rule match, String keys) {
        routes.add(new Rule(
                "{ match: { %s }, %s, response-headers: { set: { %s: '%d' } } }"
                        .formatted(match.yaml(), keys, ROUTE_HEADER, routes.size()),
                match.paths()));
    }

    /** A listener refuses two routes with the same match. */
    private Rule unique(Supplier<Rule> draw) {
        Rule match = draw.get();
        while (!matches.add(match.yaml().replace("%40", "@"))) {
            match = draw.get();
        }
        return match;
    }

    /** Only for open routes: another spelling gets around a guard on the raw target. */
    private Rule drawRawTarget() {
        String start = oneOf(paths);
        return new Rule("raw: { target: { prefix: '" + start + "' } }", path -> path.startsWith(start));
    }

    private Rule drawMatch() {
        Rule match = drawPathMatch();
        Rule excluded = exactly(oneOf(paths));
        return switch (random.nextInt(8)) {
            case 0 ->
                new Rule(
                        match.yaml() + ", not: { " + excluded.yaml() + " }",
                        match.paths().and(excluded.paths().negate()));
            case 1, 2 -> new Rule(match.yaml() + ", " + oneOf(CONDITIONS), match.paths());
            case 3 -> new Rule(match.yaml() + (fileOrder ? ", host-regex: '^a'" : ""), match.paths());
            default -> match;
        };
    }

    private Rule drawPathMatch() {
        String file = original(oneOf(files));
        String any = oneOf(paths);
        String ending = oneOf(".html", "/index.html", "/", oneOf(COPIES));
        return switch (random.nextInt(fileOrder ? 8 : 5)) {
            case 0 -> exactly(file);
            case 1 -> exactly(any);
            case 2 -> below(file);
            case 3 -> below(mount + oneOf(DIRECTORIES));
            case 4 -> new Rule("path-regex: '" + ending.replace(".", "[.]") + "$'", path -> path.endsWith(ending));
            case 5 -> new Rule("path-suffix: '" + ending + "'", path -> path.endsWith(ending));
            case 6 -> new Rule("path-prefix: '" + spelled(any) + "'", path -> path.startsWith(any));
            default ->
                new Rule("ignore-case: true, path: '=" + spelled(file).toUpperCase(Locale.ROOT) + "'", file::equals);
        };
    }

    private Rule exactly(String path) {
        return new Rule("path: '=" + spelled(path) + "'", path::equals);
    }

    private Rule below(String prefix) {
        return new Rule("path: '" + spelled(prefix) + "/'", path -> (path + "/").startsWith(prefix + "/"));
    }

    private String spelled(String path) {
        return path.replace("@", oneOf("@", "%40"));
    }

    /** All routes give a file the same path, since a second path to a directory needs its own guards. */
    private String drawStatic(String rewrite) {
        List<String> suffixes = new ArrayList<>(List.of("/", ".html", "/index.html", ".html.gz", ".br"));
        Collections.shuffle(suffixes, random);
        return "static: { root: [ theme, www ], precompressed: " + random.nextBoolean()
                + oneOf("", ", suffixes: [ '', " + String.join(", ", suffixes.subList(0, 3)) + " ]")
                + oneOf("", "", ", index: [ page.html, index.html ]", ", index: [ index.html.gz, index.html ]")
                + oneOf(
                        "",
                        ", else: sso",
                        ", fallback: /index.html",
                        ", fallback: /staff/index.html" + oneOf("", ".gz"),
                        ", fallback: /index.html, fallback-root: www/staff")
                + (mount.isEmpty() || !rewrite.isEmpty() ? " }" : ", strip-prefix: " + mount + " }")
                + (rewrite.isEmpty() ? "" : ", rewrite: " + rewrite);
    }

    private String oneOf(String... choices) {
        return oneOf(List.of(choices));
    }

    private String oneOf(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
