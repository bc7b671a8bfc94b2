package io.millrace.proxy.feature.importer.haproxy;

import static io.millrace.proxy.feature.importer.SampleRequest.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.PeerComparison;
import io.millrace.proxy.feature.importer.PeerProgram;
import io.millrace.proxy.feature.importer.SampleRequest;
import io.millrace.proxy.lab.PhpFpm;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** HAProxy and its import run the same scripts on php-fpm, with the same parameters. */
@Tag("import")
@ExtendWith(OwnNetwork.class)
final class HaproxyFastCgiIT {

    private static final String SOURCE = """
            defaults
            mode http
            timeout connect 1s
            timeout client 30s
            timeout server 30s
            frontend web
            bind 127.0.0.1:8080
            default_backend php
            %s
            backend php
            use-fcgi-app site
            server a @DIR@/fpm.sock proto fcgi %s
            fcgi-app site
            docroot @DIR@/www
            no option keep-conn # Idle connections would hold all of PHP's workers.
            %s
            """;
    private static final String USUAL = "index index.php\npath-info ^(/.+\\.php)(/.*)?$\n";
    private static final String SCRIPT = """
            <?php
            file_put_contents('%s', 'FILE=' . __FILE__ . "\\nBODY=" . strlen(file_get_contents('php://input')) . "\\n");
            foreach ($_SERVER as $name => $value) {
                if (is_string($value) && $value !== '') file_put_contents('%1$s', "$name=$value\\n", FILE_APPEND);
            }
            """;
    /** Those that the report or the manual names, those that only Millrace sends, and PHP's own. */
    private static final String MASKED = "AUTH_TYPE|REMOTE_(USER|PORT)|PATH_TRANSLATED|SERVER_(SOFTWARE|ADDR)|ORIG_.*"
            + "|DOCUMENT_URI|REQUEST_SCHEME|REDIRECT_STATUS|HTTP_X_(FORWARDED_.*|REQUEST_ID)|CONTENT_LENGTH|PHP_SELF";

    private static final List<SampleRequest> ODD = Stream.concat(
                    SampleRequest.around("/admin", "/admin/index.php", "/secret.php", "/a.php", "/up/x.php").stream(),
                    Stream.of("/photo.jpg", "/photo.jpg/x.php", "/secret%2Ephp", "/.hidden/x.php", "/ping", "/status")
                            .map(SampleRequest::get))
            .toList();

    private static PhpFpm startPhp(Path directory) throws IOException {
        for (String name : List.of(
                "index.php", "a.php", "secret.php", "admin/index.php", "up/x.php", "sub/index.php", "photo.jpg")) {
            Path file = directory.resolve("www").resolve(name);
            Files.createDirectories(file.getParent());
            Files.writeString(file, SCRIPT.formatted(directory.resolve("run")));
        }
        return new PhpFpm(directory, directory.resolve("fpm.sock").toString(), "");
    }

    @Test
    void theUsualApplicationBehindDenials(@TempDir Path directory) throws Exception {
        compare(
                directory,
                """
                http-request deny if { path_beg /admin } !{ src 127.0.0.9 }
                http-request deny if { path /secret.php }
                http-request deny if { path_reg ^/up/.*\\.php }
                http-request deny if { method DELETE }
                option forwardfor except 127.0.0.1
                """,
                USUAL + "no option get-values\nlog-stderr global",
                "",
                get("/"),
                get("/sub/?a=%20b"),
                get("/a.php/b%20c/d?e=f"),
                get("/a.php").withBody(3000).withHeader("Content-Type: text/plain"),
                get("/a.php").withMethod("DELETE"),
                get("/a.php").withHeader("X-Forwarded-For: 192.0.2.1"),
                get("/a.php")
                        .withHeader("Authorization: Basic YTpi")
                        .withHeader("Proxy-Authorization: Basic YTpi")
                        .withHeader("Proxy: other.test"),
                get("/missing.php"),
                get("/secret.php"),
                get("/admin/"),
                get("/admin/").from("127.0.0.9"));
    }

    @Test
    void parametersAndHeadersWithConditions(@TempDir Path directory) throws Exception {
        compare(
                directory,
                "http-request set-header X-Tier gold",
                """
                path-info ^(/.+\\.php)
                acl inside src 127.0.0.9
                pass-header Authorization if inside
                set-param app-env prod
                set-param APP_ENV dev if inside
                set-param WHO "%[src] %[req.hdr(x-tier)] 100%%"
                set-param PHP_AUTH_DIGEST %[req.hdr(Authorization)]
                set-param HTTPS on if { hdr(x-secure) 1 }
                set-param DOCUMENT_ROOT @DIR@/www/sub if { hdr(x-sub) 1 }
                set-param HTTP_AUTHORIZATION %[req.hdr(Authorization)] if { path /index.php }
                """,
                "",
                get("/a.php/more"),
                get("/a.php").withHeader("Authorization: Bearer x"),
                get("/a.php").withHeader("Authorization: Bearer x").from("127.0.0.9"),
                get("/index.php").withHeader("Authorization: Bearer x"),
                get("/a.php").withHeader("X-Secure: 1"),
                get("/index.php").withHeader("X-Sub: 1"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http-request set-path /index.php|",
                "http-request set-path /index.php%[path] unless { path_end .php }|",
                "http-request deny if { path_end .php };http-request set-path /index.php%[path]|",
                "http-request set-var(txn.u) url;http-request set-path /a.php"
                        + "|set-param REQUEST_URI %[var(txn.u)];set-param SCRIPT_NAME /index.php",
                "http-request deny if { path_end .php }|set-param SCRIPT_NAME /index.php",
                "|set-param SCRIPT_FILENAME @DIR@/www/sub/index.php;set-param SCRIPT_NAME /front.php",
            })
    void frontControllers(String rules, @TempDir Path directory) throws Exception {
        String[] parts = rules.replace(';', '\n').split("\\|", -1);
        compare(
                directory,
                "http-request deny if { path_beg /admin }\n" + parts[0],
                USUAL + parts[1],
                "",
                get("/"),
                get("/posts/a%20b?c=d%26e"),
                get("/posts/").withBody(10),
                get("/style.css"),
                get("/a.php"),
                get("/admin/x"));
    }

    @Test
    void aRestoredRequestUriChoosesTheScript(@TempDir Path directory) throws Exception {
        compare(
                directory,
                "http-request set-var(txn.u) url\nhttp-request set-path /index.php",
                USUAL + "set-param REQUEST_URI %[var(txn.u)]",
                "",
                get("/a.php/b?c"),
                get("/posts"));
    }

    @Test
    void aRemovedPrefixStaysInTheRequestUri(@TempDir Path directory) throws Exception {
        String report = compare(
                directory,
                "http-request replace-path ^/shop/(.*) /\\1",
                USUAL,
                "REQUEST_URI",
                get("/shop/"),
                get("/shop/a.php/b?c"));
        assertThat(report).contains("REQUEST_URI keeps the client's path");
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /ping", "GET /health/index.php?full", "/health/"})
    void checksGoOverFastCgi(String request, @TempDir Path directory) throws Exception {
        Path script = Files.createDirectories(directory.resolve("www/health")).resolve("index.php");
        String source = SOURCE.formatted("", "check inter 50 fall 1 rise 1\noption httpchk " + request, USUAL);
        try (PeerComparison site = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
            Imports.valid(directory, site.result());
            Callable<Boolean> failsAndReturns = () -> {
                awaitStatus(site, "503");
                Files.writeString(script, "ok");
                try (PhpFpm _ = startPhp(directory)) {
                    awaitStatus(site, "200");
                    if (!request.contains("ping")) {
                        Files.writeString(script, "<?php http_response_code(500);");
                        awaitStatus(site, "503");
                    }
                }
                return true;
            };
            site.withPeer(failsAndReturns);
            site.withMillrace(failsAndReturns);
        }
    }

    private static void awaitStatus(PeerComparison site, String status) {
        Await.until("status " + status, () -> {
            try {
                return status.equals(site.observe(get("/a.php")).get("status"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** The requests must have equal results. For odd paths, Millrace runs HAProxy's script or none. */
    private static String compare(
            Path directory, String rules, String application, String alsoMasked, SampleRequest... same)
            throws Exception {
        List<SampleRequest> requests =
                Stream.concat(Stream.of(same), ODD.stream()).toList();
        String source = SOURCE.formatted(rules, "", application);
        try (PhpFpm _ = startPhp(directory);
                PeerComparison site = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
            Imports.valid(directory, site.result());
            List<Map<String, String>> expected = site.withPeer(() -> run(directory, site, requests, alsoMasked));
            List<Map<String, String>> actual = site.withMillrace(() -> run(directory, site, requests, alsoMasked));
            assertThat(expected.getFirst()).containsKey("FILE");
            SoftAssertions softly = new SoftAssertions();
            for (int i = 0; i < requests.size(); i++) {
                String request = requests.get(i).toString();
                if (i < same.length) {
                    softly.assertThat(actual.get(i).entrySet())
                            .as(request)
                            .containsExactlyInAnyOrderElementsOf(expected.get(i).entrySet());
                } else if (actual.get(i).containsKey("FILE")) {
                    softly.assertThat(actual.get(i).get("FILE"))
                            .as(request)
                            .isEqualTo(expected.get(i).get("FILE"));
                } else {
                    softly.assertThat(actual.get(i).get("status")).as(request).startsWith("4");
                }
            }
            softly.assertAll();
            return Imports.report(site.result());
        }
    }

    /** Each request's status, and what its script has recorded. */
    private static List<Map<String, String>> run(
            Path directory, PeerComparison site, List<SampleRequest> requests, String alsoMasked) throws IOException {
        Path record = directory.resolve("run");
        List<Map<String, String>> results = new ArrayList<>();
        for (SampleRequest request : requests) {
            Files.writeString(record, "");
            Map<String, String> seen =
                    new TreeMap<>(Map.of("status", site.observe(request).get("status")));
            Files.readAllLines(record).stream()
                    .map(line -> line.split("=", 2))
                    .filter(pair -> !pair[0].matches(MASKED + "|" + alsoMasked))
                    .forEach(pair -> seen.put(pair[0], pair[1]));
            results.add(seen);
        }
        return results;
    }
}
