package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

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
}
