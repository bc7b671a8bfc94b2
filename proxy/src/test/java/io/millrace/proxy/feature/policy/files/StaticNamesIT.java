package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The keys {@code suffixes}, {@code strip-prefix} and {@code fallback-root}. */
final class StaticNamesIT {

    @Test
    void theFirstSuffixThatExistsIsServed(@TempDir Path directory) throws Exception {
        for (String name :
                List.of("www/a.html", "www/a/index.html", "www/.html", "www/raw", "www.html", "other/page")) {
            Files.createDirectories(directory.resolve(name).getParent());
            Files.writeString(directory.resolve(name), name);
        }
        try (TestNode node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    static: { root: DIR/www, strip-prefix: /s, suffixes: [ .html, /index.html ], fallback: /page, fallback-root: DIR/other }
                """.replace("DIR", directory.toString()))) {
            Map<String, String> found = Map.of("/s/a", "www/a.html", "/s/a/", "www/a/index.html");
            for (String path : List.of("/s/a", "/s/a/", "/s", "/s/", "/s/raw", "/a", "/sa", "/s/../www")) {
                WireResponse response = node.exchange("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n");
                assertThat(response.text()).as(path).isEqualTo(found.getOrDefault(path, "other/page"));
            }
        }
    }

    @Test
    void aSuffixLeadsToNoFileThatAnotherRouteGuards(@TempDir Path root) throws Exception {
        for (String name : List.of("open.html", "secret.html", "a@b.html", "staff/index.html", "in/login.html")) {
            Files.createDirectories(root.resolve(name).getParent());
            Files.writeString(root.resolve(name), name);
        }
        for (String form : List.of("", "path-form: decoded")) {
            try (TestNode site = TestNode.start("""
                    listeners:
                      - name: web
                        bind: 127.0.0.1:0
                        protocol: http
                        route-order: file
                        %s
                        routes:
                          - { match: { path: /in/login }, static: &files { root: "%s", suffixes: [ "", .html, /index.html ] } }
                          - { match: { path: [ =/secret.html, =/a@b.html, /in ] }, static: *files, access: { allow: [ 192.0.2.1 ] } }
                          - { match: { path-prefix: /staff/i }, respond: { status: 403 } }
                          - { static: *files }
                    """.formatted(form, root))) {
                for (String path : List.of("/secret", "/secret", "//secret", "/%73ecret", "/a%40b", "/staff")) {
                    assertThat(EachVersion.HTTP_1.get(site, path).status())
                            .as(path)
                            .isEqualTo(404);
                }
                for (String path : List.of("/open", "/in/login")) {
                    assertThat(EachVersion.HTTP_1.get(site, path).body()).isEqualTo(path.substring(1) + ".html");
                }
            }
        }
    }
}
