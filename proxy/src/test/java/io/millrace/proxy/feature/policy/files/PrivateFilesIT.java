package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A root that contains the node's own files. */
final class PrivateFilesIT {

    private static final String SECRET = "0123456789abcdef0123456789abcdef";
    private static final String WHOLE_DIRECTORY = """
            admin: { bind: "127.0.0.1:0" }
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, static: { root: . } } ]
            """;

    @TempDir
    Path directory;

    @Test
    void theConfigurationItsSecretsTheLogsAndTheStateAreMissing() throws Exception {
        Certificates.write(directory, "site", Certificates.ecdsa("a.test"));
        Files.writeString(directory.resolve("both.pem"), read("site.pem") + read("site.key"));
        Files.setPosixFilePermissions(directory.resolve("both.pem"), PosixFilePermissions.fromString("rw-------"));
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        write("tokens", "ann " + SECRET);
        write("readers", "bob r" + SECRET);
        write("cookies", SECRET);
        write("headers", "X-Key: " + SECRET);
        write("users", "ann:$apr1$abc$mehJE/UcwZsj.w5DYe.b5.");
        write("pools.yaml", "pools: [ { name: app, tls: { ca: ca.pem }, endpoints: [ 127.0.0.1:9 ] } ]");
        write("sites/a.yaml", "x-note: a");
        Files.setPosixFilePermissions(write("alert.sh", "#!/bin/sh"), PosixFilePermissions.fromString("rwx------"));
        List<String> copies = List.of("lb.yaml~", "site.key.bak", "access.log.1", "access.log-20270101.gz");
        List<String> ordinary = List.of("404.html", "closed.html", "tokens.html", "other/site.key", "sites/a.css");
        for (String name : copies) {
            write(name, SECRET);
        }
        for (String name : ordinary) {
            write(name, name);
        }
        try (AdminNode node = AdminNode.start(directory, """
                node: { workers: 1, state-dir: state, cookie-secret-file: cookies }
                include: [ pools.yaml, sites/*.yaml ]
                admin: { bind: "127.0.0.1:0", token-file: tokens, read-token-file: readers }
                alarms:
                  - { name: hook, on: [ failover ], webhook: "http://127.0.0.1:9/", headers-file: headers }
                  - { name: script, on: [ failover ], command: [ "%s/alert.sh" ] }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    access-log: { to: access.log }
                    error-pages: { 404: 404.html }
                    routes:
                      - { match: { path: /shop, file-exists: closed.html }, pool: app, auth: { basic: { users-file: users } } }
                      - { static: { root: . } }
                  - name: secure
                    bind: 127.0.0.1:0
                    protocol: https
                    tls: { certificates: [ { certificate: site.pem, key: site.key } ] }
                    pool: app
                  - { name: other, bind: "127.0.0.1:0", protocol: https, tls: { certificates: { certificate: both.pem } }, pool: app }
                """.formatted(directory))) {
            write("sites/not-yet-loaded.yaml", "x-note: b");
            write("state/acme/account.json", SECRET);

            assertMissing(node, "lb.yaml", "pools.yaml", "sites/a.yaml", "sites/not-yet-loaded.yaml");
            assertMissing(node, "site.key", "both.pem", "tokens", "readers", "cookies", "headers", "users", "alert.sh");
            assertMissing(node, "access.log", "state", "state/lock", "state/acme/account.json");
            assertMissing(node, copies.toArray(String[]::new));
            for (String name : ordinary) {
                assertThat(get(node, name).text()).isEqualTo(name);
            }
            assertThat(get(node, "site.pem").text()).isEqualTo(read("site.pem"));
            assertThat(get(node, "ca.pem").text()).isEqualTo(read("ca.pem"));
        }
    }

    @Test
    void noLinkSuffixIndexFallbackOrCompressedCopyLeadsToOne() throws Exception {
        Path main = write("lb.yaml", "");
        write("www/page", "page");
        Files.createSymbolicLink(directory.resolve("www/soft"), main);
        Files.createSymbolicLink(directory.resolve("www/page.gz"), main);
        Files.createSymbolicLink(directory.resolve("www/up"), directory);
        Files.createLink(directory.resolve("www/hard"), main);
        try (AdminNode node = AdminNode.start(directory, """
                node: { workers: 1, state-dir: state }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - { match: { path: /www }, static: { root: ., precompressed: true } }
                      - { match: { path: /up }, static: { root: www, follow-links: true } }
                      - { static: { root: ., index: [ lb.yaml ], suffixes: [ .yaml, / ], fallback: /lb.yaml } }
                """)) {
            assertMissing(node, "www/soft", "www/hard", "up/lb.yaml", "up/state/lock");
            for (String path : List.of("", "lb", "nothing")) {
                assertThat(get(node, path).status()).as(path).isEqualTo(404);
            }
            assertThat(get(node, "www/page").text()).isEqualTo("page");
        }
    }

    @Test
    void anInternalRedirectLeadsToNone() throws Exception {
        write("report", "report");
        write("backend/lb.yaml", "");
        try (AdminNode backend = AdminNode.start(directory.resolve("backend"), """
                        listeners:
                          - name: web
                            bind: 127.0.0.1:0
                            protocol: http
                            respond: { body: backend }
                            response-headers: { set: { X-Accel-Redirect: "/files%{path}" } }
                        """);
                AdminNode node = AdminNode.start(directory, """
                        listeners:
                          - { name: web, bind: "127.0.0.1:0", protocol: http, pool: app, internal-redirect: { prefix: /files/, root: . } }
                        pools: [ { name: app, endpoints: [ "127.0.0.1:%d" ] } ]
                        """.formatted(
                                backend.node().addresses("web").get(0).getPort()))) {
            assertThat(get(node, "report").text()).isEqualTo("report");
            assertMissing(node, "lb.yaml");
        }
    }

    @Test
    void aSecretStaysHiddenWhenItIsReplacedOrNoLongerNamed() throws Exception {
        write("first", SECRET);
        write("second", SECRET);
        try (AdminNode node = AdminNode.start(directory, cookieSecretIn("first"))) {
            assertThat(get(node, "second").status()).isEqualTo(200);
            Files.move(write("next", SECRET), directory.resolve("first"), StandardCopyOption.ATOMIC_MOVE);
            assertMissing(node, "first");

            node.edit(cookieSecretIn("second"));
            node.change("/reload", "{}");
            assertMissing(node, "first", "second");
        }
    }

    @Test
    void aRootBelowTheStateDirectoryIsServed() throws Exception {
        write("www/page", "page");
        String text = "node: { workers: 1, state-dir: . }\n" + WHOLE_DIRECTORY.replace("root: .", "root: www");
        try (AdminNode node = AdminNode.start(directory, text)) {
            assertThat(get(node, "page").text()).isEqualTo("page");
        }
    }

    private static String cookieSecretIn(String file) {
        return "node: { workers: 1, cookie-secret-file: " + file + " }\n" + WHOLE_DIRECTORY;
    }

    private static void assertMissing(AdminNode node, String... paths) throws IOException {
        for (String path : paths) {
            assertThat(get(node, path).status()).as(path).isEqualTo(404);
        }
    }

    private static WireResponse get(AdminNode node, String path) throws IOException {
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            return client.exchange("GET /" + path + " HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip\r\n\r\n");
        }
    }

    private String read(String name) throws IOException {
        return Files.readString(directory.resolve(name));
    }

    private Path write(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }
}
