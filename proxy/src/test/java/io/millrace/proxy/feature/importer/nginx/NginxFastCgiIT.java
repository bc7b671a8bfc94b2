package io.millrace.proxy.feature.importer.nginx;

import static io.millrace.proxy.feature.importer.SampleRequest.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.PeerComparison;
import io.millrace.proxy.feature.importer.PeerComparison.Difference;
import io.millrace.proxy.feature.importer.PeerComparison.Reported;
import io.millrace.proxy.feature.importer.SampleRequest;
import io.millrace.proxy.lab.PhpFpm;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Compares PHP sites with the real nginx and php-fpm. Each script returns its name and parameters as headers. */
@NullMarked
@Tag("import")
@ExtendWith(OwnNetwork.class)
class NginxFastCgiIT {

    private static final String SCRIPT = """
            <?php
            header('Script: %s');
            header('X-Powered-By: PHP');
            foreach (['SCRIPT_NAME', 'PATH_INFO', 'QUERY_STRING', 'REQUEST_URI', 'REQUEST_METHOD', 'DOCUMENT_ROOT',
                    'SERVER_NAME', 'SERVER_PORT', 'REMOTE_ADDR', 'HTTPS', 'APP_ENV', 'HTTP_HOST', 'HTTP_X_OWN'] as $name) {
                header($name . ': ' . ($_SERVER[$name] ?? ''));
            }
            if (isset($_GET['send'])) { header('X-Accel-Redirect: ' . $_GET['send']); }
            http_response_code($_GET['status'] ?? 200);
            echo 'ran with ', strlen(file_get_contents('php://input'));
            """;

    private static final String FILES = """
            index.php doku.php other.php install.php admin/index.php admin/tool.php lib/exe/fetch.php uploads/up.php
            uploads/index.php uploads/photo.jpg docs/index.html bare/a.txt a.css lib/a.css .env .htaccess conf/a.txt
            data/a.txt dir.php/a.txt 50x.html
            """;

    private static final String TARGETS = """
            / /?a=1 /post/1 /post/1/?a=1&b=%20 /a%20b%26c /caf%C3%A9 /a+b /ns:page /index.php /index.php?a=1 /index.php/
            /index.php/post/1 /doku.php?id=a /doku.php/a /other.php /other.php/x /other.php/x.php /other.php/x.php/y
            /other.PHP /other%2Ephp /other.php%2Fx //other.php /docs/../other.php /none.php /none.php?a=1 /install.php /admin
            /admin/ /admin/?a=1 /admin/tool.php /admin//tool.php /admin/none /uploads/ /uploads/up.php /uploads/up.php/x
            /uploads/up.php/x.css //uploads/up.php /uploads/photo.jpg /uploads/photo.jpg/x.php /docs /docs/ /bare /bare/
            /bare/a.txt /a.css /none.css /lib/a.css /favicon.ico /.env /.htaccess /conf/a.txt /data/a.txt /dir.php/a.txt
            /_media/ns:a.png?w=1 /_media/a%26b /_export/raw/ns:page /?status=404 /?status=500 /other.php%00
            """;

    private static final String GENERAL = "hidden files and PHP source count as missing";

    private static final List<Reported> USUAL = List.of(
            new Reported(
                    "a directory without an index counts as missing",
                    it -> it.aspect().equals("status")
                            && it.peer().matches("301|403")
                            && it.request().target().matches("/(bare|docs|admin|uploads)/?(\\?a=1)?")
                            && it.millrace().equals("200")),
            new Reported(
                    "HTTP_HOST keeps its case",
                    it -> it.aspect().equals("response http_host") && it.peer().equalsIgnoreCase(it.millrace())),
            new Reported(
                    "", it -> it.aspect().equals("response allow") && it.peer().isEmpty()),
            new Reported(
                    "a guard also covers its path",
                    it -> it.millrace().equals("404") && it.request().target().matches(".*\\.(PHP|php/)")),
            new Reported(
                    "another of the statuses 400, 403 and 404",
                    it -> it.aspect().equals("status") && (it.peer() + it.millrace()).matches("40[34]40[034]")),
            new Reported(
                    "another of the statuses 400, 403 and 404",
                    it -> it.millrace().equals("400") && it.request().target().matches(".*(//|\\.\\.|%2F).*")),
            new Reported(
                    "",
                    it -> it.aspect().equals("response location") && it.peer().endsWith(it.millrace())),
            new Reported(
                    "",
                    it -> it.aspect().equals("response content-type")
                            && it.millrace().contains("charset")),
            new Reported(
                    "",
                    it -> it.aspect().equals("response expires")
                            && it.millrace().isEmpty()),
            new Reported(
                    "the client's query once",
                    it -> it.aspect().equals("response query_string")
                            && it.peer().startsWith(it.millrace() + "&")));

    /** For sites without fastcgi_split_path_info. */
    private static final Reported SPLIT_ANYWAY = new Reported(
            "SCRIPT_NAME ends at the first .php",
            it -> it.aspect().matches("response (path_info|script_name)")
                    && it.request().target().contains(".php/"));

    @Test
    void wordPress(@TempDir Path directory) throws Exception {
        compare(directory, PhpSites.WORDPRESS, SPLIT_ANYWAY);
    }

    @Test
    void laravel(@TempDir Path directory) throws Exception {
        compare(
                directory,
                PhpSites.LARAVEL,
                SPLIT_ANYWAY,
                new Reported(
                        GENERAL,
                        it -> it.peer().equals("405") && it.request().target().equals("/other.php")),
                new Reported("and sets the status", it -> it.request().target().equals("/favicon.ico")));
    }

    @Test
    void symfony(@TempDir Path directory) throws Exception {
        compare(directory, PhpSites.SYMFONY);
    }

    @Test
    void dokuWiki(@TempDir Path directory) throws Exception {
        compare(
                directory,
                PhpSites.DOKUWIKI,
                new Reported(
                        "always gets the client's query",
                        it -> it.aspect().equals("response query_string")
                                && it.peer().isEmpty()));
    }

    @Test
    void debiansDefaultSite(@TempDir Path directory) throws Exception {
        compare(
                directory,
                PhpSites.DEBIAN,
                new Reported(
                        "A POST to a missing file gets 405",
                        it -> it.peer().equals("404") && it.millrace().equals("405")));
    }

    @Test
    void pathInfoParametersAndGuards(@TempDir Path directory) throws Exception {
        compare(
                directory,
                """
                index index.php index.html;
                error_page 500 /50x.html;
                location / { try_files $uri $uri/ /index.php?q=$uri&$args; }
                location = /admin/tool.php { deny all; }
                location ^~ /uploads/ { location ~ \\.php { return 403; } }
                location ~ [^/]\\.php(/|$) {
                    fastcgi_split_path_info ^(.+?\\.php)(/.*)$;
                    try_files $fastcgi_script_name /index.php?$args;
                    include fastcgi.conf;
                    fastcgi_param PATH_INFO $fastcgi_path_info;
                    fastcgi_param HTTPS on;
                    fastcgi_param APP_ENV $request_method;
                    fastcgi_param HTTP_X_OWN $remote_addr;
                    fastcgi_intercept_errors on;
                    fastcgi_pass php;
                }
                """,
                new Reported(
                        "all standard parameters",
                        it -> it.aspect().equals("response path_info")
                                && it.peer().isEmpty()),
                new Reported(
                        "a path in the query percent-encoded",
                        it -> it.aspect().equals("response query_string")
                                && it.peer()
                                        .equals(URLDecoder.decode(it.millrace(), StandardCharsets.ISO_8859_1) + "&")));
    }

    @Test
    void testsForFilesWithIf(@TempDir Path directory) throws Exception {
        compare(
                directory,
                """
                index index.php index.html;
                location / { if (!-e $request_filename) { rewrite ^ /index.php last; } }
                location ~ [^/]\\.php(/|$) {
                    fastcgi_split_path_info ^(.+\\.php)(/.+)$;
                    if (!-f $document_root$fastcgi_script_name) { return 404; }
                    include fastcgi.conf;
                    fastcgi_param PATH_INFO $fastcgi_path_info;
                    fastcgi_pass php;
                }
                """,
                new Reported(
                        GENERAL,
                        it -> it.request().target().matches(".*php/.*php")
                                && it.millrace().equals("404")));
    }

    @Test
    void aFallbackWithThePathAsPathInfo(@TempDir Path directory) throws Exception {
        compare(
                directory,
                """
                location / { try_files $uri /index.php$uri$is_args$args; }
                location ~ ^/index\\.php(/|$) { include snippets/fastcgi-php.conf; fastcgi_pass php; }
                """,
                new Reported(
                        GENERAL,
                        it -> it.peer().equals("405") && it.request().target().equals("/other.php")));
    }

    @Test
    void aFixedScriptInANamedLocation(@TempDir Path directory) throws Exception {
        compare(directory, """
                location / { try_files $uri @app; }
                location /admin/ { fastcgi_index index.php; include fastcgi.conf; fastcgi_pass php; }
                location ~ ^/(?!admin/).*\\.php$ { return 404; }
                location @app {
                    include fastcgi_params;
                    fastcgi_param SCRIPT_FILENAME $document_root/other.php;
                    fastcgi_param SCRIPT_NAME /other.php;
                    fastcgi_pass php;
                }
                """);
    }

    private static void compare(Path directory, String server, Reported... own) throws Exception {
        writeFiles(directory);
        List<SampleRequest> requests = new ArrayList<>(
                Stream.of(TARGETS.strip().split("\\s+")).map(SampleRequest::get).toList());
        Stream.of("/", "/post/1", "/other.php", "/a.css")
                .forEach(path -> requests.add(get(path).withBody(5000)));
        requests.add(get("/").withBody(1_100_000));
        requests.add(get("/").withHeader("X-Own: a").withHost("Other.test:81"));
        if (server.contains("^/data/")) {
            requests.add(get("/doku.php?send=/data/a.txt"));
        }
        String http = "upstream php { server unix:@DIR@/fpm.sock; } include /etc/nginx/mime.types;\n"
                + "server { listen 8080; server_name site.test; root @DIR@/www;\n" + server + "}\n";
        try (var _ = new PhpFpm(directory, directory + "/fpm.sock", "");
                PeerComparison comparison = NginxComparisonIT.comparison(directory, http)) {
            Imports.valid(directory, comparison.result());
            String report = Imports.report(comparison.result());
            List<Map<String, String>> expected = comparison.withPeer(() -> comparison.observeAll(requests));
            List<Map<String, String>> actual = comparison.withMillrace(() -> comparison.observeAll(requests));
            List<Reported> reported = Stream.concat(USUAL.stream(), Stream.of(own))
                    .filter(each -> report.contains(each.reportText()))
                    .toList();
            List<String> unreported = new ArrayList<>();
            for (int i = 0; i < requests.size(); i++) {
                differences(requests.get(i), expected.get(i), actual.get(i)).stream()
                        .filter(each ->
                                reported.stream().noneMatch(it -> it.covers().test(each)))
                        .forEach(each -> unreported.add(
                                each.request().method() + " " + each.request().target() + " " + each.aspect() + ": "
                                        + each.peer() + " | " + each.millrace()));
            }
            assertThat(expected).anyMatch(seen -> seen.containsKey("response script"));
            assertThat(report).contains(GENERAL).doesNotContain("To do");
            assertThat(unreported)
                    .withFailMessage(
                            "%s%n%s",
                            String.join("\n", unreported), comparison.result().yaml())
                    .isEmpty();
        }
    }

    /** Where nginx serves source code or a hidden file, Millrace may only do what it does for a missing file. */
    private static List<Difference> differences(
            SampleRequest request, Map<String, String> expected, Map<String, String> actual) {
        assertThat(actual.getOrDefault("body", "")).doesNotContain("<?php");
        boolean isWithheld = expected.getOrDefault("body", "").matches("(?s)<\\?php.*|file (\\.|dir\\.php/).*")
                && !"file dir.php/a.txt".equals(actual.get("body"));
        if (isWithheld) {
            assertThat(actual.getOrDefault("response script", "index.php"))
                    .as(request.target())
                    .matches("index.php|doku.php|other.php");
            assertThat(actual.getOrDefault("body", "")).doesNotStartWith("file");
            return List.of();
        }
        return PeerComparison.differences(request, expected, actual);
    }

    private static void writeFiles(Path directory) throws IOException {
        for (String name : FILES.strip().split("\\s+", -1)) {
            Path file = directory.resolve("www").resolve(name);
            Files.createDirectories(file.getParent());
            Files.writeString(file, name.endsWith(".php") ? SCRIPT.formatted(name) : "file " + name);
        }
        Files.createDirectory(directory.resolve("snippets"));
        for (String name : List.of("fastcgi_params", "fastcgi.conf", "snippets/fastcgi-php.conf")) {
            Files.copy(Path.of("/etc/nginx", name), directory.resolve(name));
        }
    }
}
