package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import org.junit.jupiter.api.Test;

final class RouteIdsTest {

    /** With another ID than in earlier releases, a stored cache would be lost. */
    @Test
    void aRouteKeepsItsReleasedIdUnlessItUsesNewerKeys() {
        var valid = (ConfigReader.Valid) ConfigReader.read("a.yaml", """
                listeners:
                  - name: web
                    bind: 127.0.0.1:8080
                    protocol: http
                    routes:
                      - { match: { path: /a, raw: { query: b } }, pool: p, cache: on }
                      - { match: { path: /a, file-exists: /down }, pool: p, cache: on }
                      - { match: { path: /a }, pool: p, cache: on }
                pools: [ { name: p, endpoints: [ 127.0.0.1:9 ] } ]
                """);
        assertThat(RouteIds.of(valid.config())).hasSize(3).containsKey("3299010e125838f129cb6299f8e7b581");
    }
}
