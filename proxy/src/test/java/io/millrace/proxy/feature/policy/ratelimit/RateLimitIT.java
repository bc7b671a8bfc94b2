package io.millrace.proxy.feature.policy.ratelimit;

import static io.millrace.proxy.testing.EachVersion.HTTP_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.EachVersion.Reply;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Rate limits over real connections. */
final class RateLimitIT {
    private static final String FORWARDED_FOR = "x-forwarded-for";
    private static final String ORDER = "/Order%20%2342.pdf";
    private static final String FILE = """
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                http2: { enabled: on }
                forwarded: { trusted-proxies: [ TRUSTED ] }
                routes:
                  - { name: api, match: { path: /api }, pool: app, rate-limit: { rate: 2/h } }
                  - { match: { path: /keyed }, pool: app, rate-limit: { by: { header: X-Key }, rate: 1/h } }
                  - pool: app
            pools:
              - { name: app, endpoints: [ "APP" ] }
              - { name: beta, endpoints: [ "BETA" ] }
            """;

    @TempDir
    private Path directory;

    private RecordingBackend app;
    private RecordingBackend beta;
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        app = RecordingBackend.start(BackendScript.ok("app"));
        beta = RecordingBackend.start(BackendScript.ok("beta"));
        node = TestNode.start(file("127.0.0.1"));
    }

    private String file(String trusted) {
        return FILE.replace("TRUSTED", trusted).replace("APP", app.address()).replace("BETA", beta.address());
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        app.close();
        beta.close();
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void aRateLimitCountsEachNetworkAndSurvivesAReload(EachVersion http) throws Exception {
        assertThat(http.get(node, "/api", FORWARDED_FOR, "2001:db8::1").status())
                .isEqualTo(200);
        assertThat(http.get(node, "/api", FORWARDED_FOR, "2001:db8::2").status())
                .isEqualTo(200);
        node.reload(file("127.0.0.0/8"));

        Reply refused = http.get(node, "/api", FORWARDED_FOR, "2001:db8::3");
        assertThat(refused.status()).isEqualTo(429);
        assertThat(Integer.parseInt(refused.headers().get("retry-after"))).isBetween(1500, 1800);
        assertThat(http.get(node, "/api", FORWARDED_FOR, "2001:db8:0:1::1").status())
                .isEqualTo(200);
        assertThat(node.meter("millrace.policy.actions", "route", "api", "outcome", "rejected"))
                .isEqualTo(1);
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void aRequestCountsOnceAgainstTheRateLimitOfEachOfItsReadings(EachVersion http) throws Exception {
        reload("rate-limit: { rate: 5/h }", "rate-limit: { rate: 3/h }", "rate-limit: { rate: 2/h }");

        assertThat(http.get(node, ORDER).body()).isEqualTo("beta");
        assertThat(http.get(node, ORDER).body()).isEqualTo("beta");
        assertThat(http.get(node, "/").status()).isEqualTo(429);
        assertThat(http.get(node, ORDER).status()).isEqualTo(429);
        assertThat(node.meter("millrace.policy.actions", "route", "rest", "outcome", "rejected"))
                .isEqualTo(2);
        assertThat(node.meter("millrace.policy.actions", "route", "pdf", "outcome", "allowed"))
                .isEqualTo(3);
    }

    @Test
    void theRateLimitOfAnotherReadingAppliesAfterAccessAndBeforeAuthentication() throws Exception {
        Files.writeString(directory.resolve("users"), "ann:$apr1$salt$" + "a".repeat(21) + ".");
        String guards = "access: { deny: 192.0.2.1 }, auth: { basic: { users-file: '%s' } }";
        reload("", guards.formatted(directory.resolve("users")), "rate-limit: { by: route, rate: 1/h }");

        assertThat(HTTP_1.get(node, ORDER, FORWARDED_FOR, "192.0.2.1").status()).isEqualTo(403);
        assertThat(HTTP_1.get(node, ORDER).status()).isEqualTo(401);
        assertThat(HTTP_1.get(node, ORDER).status()).isEqualTo(429);
    }

    private void reload(String ofListener, String ofPdf, String ofRest) throws Exception {
        node.reload(
                file("127.0.0.1").replaceFirst("(?s)routes:.*(?=pools:)", """
                %s
                    routes:
                      - { name: pdf, match: { path-regex: "[.]pdf\\$" }, pool: beta, %s }
                      - { name: rest, pool: app, %s }
                """.formatted(ofListener, ofPdf, ofRest)));
    }

    @Test
    void aRequestWithoutItsKeyCountsByAddress() throws Exception {
        assertThat(HTTP_1.get(node, "/keyed", "x-key", "a").status()).isEqualTo(200);
        assertThat(HTTP_1.get(node, "/keyed", "x-key", "a").status()).isEqualTo(429);
        assertThat(HTTP_1.get(node, "/keyed", "x-key", "b").status()).isEqualTo(200);
        assertThat(HTTP_1.get(node, "/keyed").status()).isEqualTo(200);
        assertThat(HTTP_1.get(node, "/keyed", "x-key", "").status()).isEqualTo(429);
        assertThat(HTTP_1.get(node, "/keyed", "x-key", "c", "connection", "x-key")
                        .status())
                .isEqualTo(429);
    }

    @Test
    void readingsInOneGroupCountOnceAndByTheStricterLimit() throws Exception {
        reload("", "rate-limit: { group: g, rate: 1/h, burst: 9 }", "rate-limit: { group: g, rate: 1/h }");
        assertThat(HTTP_1.get(node, ORDER).status()).isEqualTo(200);
        assertThat(HTTP_1.get(node, ORDER).status()).isEqualTo(429);

        reload("", "concurrency-limit: { group: g, max: 1 }", "concurrency-limit: { group: g, max: 1 }");
        assertThat(HTTP_1.get(node, ORDER).status()).isEqualTo(200);
    }
}
