package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys {@code status-ttl} and {@code max-ttl}. */
final class CacheLifetimesIT {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            status-ttl: [ { status: 200, ttl: 1h } ]                      | 404 | X: 1                        | 0
            status-ttl: [ { status: 300-399, ttl: 1h } ], default-ttl: 1d | 302 | X: 1                        | 3600
            status-ttl: [ { status: 404, ttl: 1h } ], default-ttl: 2h     | 200 | X: 1                        | 7200
            status-ttl: [ { status: 200-599, ttl: 1h } ]                  | 403 | X: 1                        | 0
            status-ttl: [ { status: 200, ttl: 1h } ], max-ttl: 1h         | 200 | Cache-Control: max-age=600  | 600
            max-ttl: 10m                                                  | 200 | Cache-Control: max-age=9000 | 600
            default-ttl: 1d                                               | 200 | X-Accel-Expires: 600        | 600
            max-ttl: 10m, default-ttl: 1d                                 | 200 | Age: 5000                   | 600
            max-ttl: 10m                                                  | 200 | X: 1                        | 0
            """)
    void aResponseGetsItsLifetime(String keys, int status, String header, int seconds) throws Exception {
        try (CachedSite site = CachedSite.start("pool: app, cache: { " + keys + " }")) {
            site.respond(request -> "HTTP/1.1 " + status + " X\r\n" + header + "\r\nContent-Length: 1\r\n\r\na");
            site.get("/");
            String second = site.get("/").fields().one("Cache-Status");
            assertThat(site.requests).hasSize(seconds == 0 ? 2 : 1);
            if (seconds > 0) {
                assertThat(Integer.parseInt(second.replaceFirst(".*ttl=", ""))).isBetween(seconds - 120, seconds);
            }
        }
    }
}
