package io.millrace.proxy.feature.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.feature.capacity.LoadSampler;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a shed request gets through each policy. One held request fills the pool {@code full}. */
class ShedResponseIT {
    private final Semaphore held = new Semaphore(0);
    private final CountDownLatch letGo = new CountDownLatch(1);

    @TempDir
    private Path directory;

    private RecordingBackend backend;
    private TestNode node;
    private RawClient holder;

    private void start(int queue) throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request -> {
            if (request.target().equals("/hold")) {
                held.release();
                Await.passed(letGo);
            }
            return Answers.ok("page", "Cache-Control: max-age=600\r\nAge: 700\r\n");
        }));
        node = TestNode.start(
                """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    priority: high
                    routes:
                      - { match: { path: /cache }, pool: full, cache: { default-ttl: 1m, stale-if-error: 1h } }
                      - { match: { path: /low }, pool: full, cache: on, priority: low }
                      - { match: { path: /page }, pool: full, error-pages: { 503: "%2$s" } }
                      - { match: { path: /auth }, pool: free, auth: { forward: { pool: full, path: /verify } } }
                      - { match: { path: /retries }, pool: full, retries: { count: 2, statuses: [ 503 ] } }
                      - { match: { path: /split }, split: [ { pool: full, weight: 1 }, { pool: free, weight: 1 } ] }
                      - { pool: full, priority: normal }
                pools:
                  - { name: full, overload: on, limits: { per-endpoint: 1, queue: %3$d }, endpoints: [ "%1$s" ] }
                  - { name: free, endpoints: [ "%1$s" ] }
                """.formatted(backend.address(), Files.writeString(directory.resolve("busy.html"), "busy"), queue));
        assertThat(node.exchange(get("/cache/stored")).text()).isEqualTo("page");
        Await.until("an idle pool", () -> node.meter("millrace.endpoint.in.flight", "pool", "full") == 0);
        holder = node.connect().send(get("/hold"));
        Await.until("a held request", held::tryAcquire);
    }

    @AfterEach
    void stop() throws IOException {
        letGo.countDown();
        holder.close();
        node.close();
        backend.close();
    }

    private static String get(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n";
    }

    private double shed(String priority) {
        return node.meter("millrace.overload.shed", "priority", priority);
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void isShedOnceWithItsRoutesPriorityAndKeepsRetryAfter(EachVersion version) throws Exception {
        start(0);
        for (String path : List.of("/cache/new", "/cache/new", "/page", "/auth", "/retries", "/")) {
            EachVersion.Reply reply = version.get(node, path);
            assertThat(reply.status()).as(path).isEqualTo(503);
            assertThat(reply.headers()).as(path).containsEntry("retry-after", "1");
            assertThat(reply.body()).contains(path.equals("/page") ? "busy" : "overloaded");
        }
        assertThat(shed("high")).isEqualTo(5);
        assertThat(shed("normal")).isEqualTo(1);
    }

    @Test
    void isUnavailableToGrpcAndStaysWithItsPoolAndCountsAsDemand() throws Exception {
        start(0);
        List<Pool> pools = node.node().context().active().pools();
        LoadSampler sampler = new LoadSampler(0);
        sampler.sample(pools, 0);
        assertThat(EachVersion.HTTP_2
                        .send(node, "POST", "/", "content-type", "application/grpc")
                        .headers())
                .containsEntry("grpc-status", "14");
        assertThat(sampler.sample(pools, 1).get("full").requests()).isEqualTo(1);
        int status = 0;
        for (int i = 0; i < 100 && shed("high") == 0; i++) {
            status = node.exchange(get("/split")).status();
        }
        assertThat(status).isEqualTo(503);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void theOwnerAndTheFollowerOfAFillGetTheStaleResponse(int queue) throws Exception {
        start(queue);
        long beganNanos = System.nanoTime();
        try (RawClient owner = node.connect().sendSeen(get("/cache/stored"));
                RawClient follower = node.connect().send(get("/cache/stored"))) {
            for (WireResponse response : List.of(owner.response(), follower.response())) {
                assertThat(response.text()).isEqualTo("page");
                assertThat(response.fields().one("Cache-Status")).contains("stale-if-error");
            }
        }
        // After 3 seconds, any fill would be overdue.
        assertThat(Duration.ofNanos(System.nanoTime() - beganNanos)).isLessThan(Duration.ofSeconds(3));
    }

    @Test
    void theFollowerOfAShedFillDoesNotQueueAgain() throws Exception {
        start(1);
        try (RawClient owner = node.connect().sendSeen(get("/low"));
                RawClient follower = node.connect().sendSeen(get("/low"));
                RawClient displacing = node.connect()) {
            assertThat(follower.silentFor(300)).isTrue();
            displacing.send(get("/"));
            assertThat(owner.response().status()).isEqualTo(503);
            assertThat(follower.response().fields().one("Retry-After")).contains("1");
        }
        assertThat(shed("low")).isEqualTo(1);
        Await.until("both count", () -> node.meter("millrace.pool.outcomes", "pool", "full", "outcome", "shed") == 2);
    }
}
