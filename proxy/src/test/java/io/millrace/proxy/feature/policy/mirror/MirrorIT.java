package io.millrace.proxy.feature.policy.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Mirroring over real connections. */
final class MirrorIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    private final List<WireRequest> originals = new CopyOnWriteArrayList<>();
    private final List<WireRequest> copies = new CopyOnWriteArrayList<>();

    private RecordingBackend app;
    private RecordingBackend next;
    private TestNode node;

    @BeforeEach
    void startBackends() throws IOException {
        app = RecordingBackend.start(BackendScript.http(request -> {
            originals.add(request);
            return Answers.ok("app", "Cache-Control: max-age=600\r\n");
        }));
        next = RecordingBackend.start(recordCopies());
    }

    private BackendScript recordCopies() {
        return BackendScript.http(request -> {
            copies.add(request);
            return request.target().equals("/broken")
                    ? "HTTP/1.1 500 Oops\r\nContent-Length: 0\r\n\r\n"
                    : Answers.ok("next", "Set-Cookie: next=1\r\n");
        });
    }

    private String file(String mirrorKeys) {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    mirror: { pool: next, %s }
                    routes:
                      - { match: { path: /private }, pool: app, mirror: off }
                      - { match: { path: /denied }, pool: app, access: { deny: [ 127.0.0.0/8 ] } }
                      - { match: { path: /cached }, pool: app, cache: on }
                      - { match: { path: /v1/ }, pool: app, rewrite: { prefix: / }, request-headers: { add: { X-Edit: once } } }
                      - { match: { path: /next }, pool: next }
                      - { match: { path: /slow }, pool: app, timeouts: { response-head: 2s } }
                      - pool: app
                pools:
                  - { name: app, health-check: off, endpoints: [ "%s" ] }
                  - { name: next, health-check: off, endpoints: [ "%s" ] }
                """.formatted(mirrorKeys, app.address(), next.address());
    }

    private void start(String mirrorKeys) throws Exception {
        node = TestNode.start(file(mirrorKeys));
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        app.close();
        next.close();
    }

    private double count(String outcome) {
        return node.meter("millrace.policy.actions", "policy", "mirror", "outcome", outcome);
    }

    private void awaitCount(String outcome, int expected) {
        Await.until(
                Duration.ofSeconds(20),
                () -> expected + " " + outcome + ", not " + count(outcome),
                () -> count(outcome) == expected);
    }

    private static byte[] random(int bytes) {
        byte[] body = new byte[bytes];
        new Random(bytes).nextBytes(body);
        return body;
    }

    private void upload(byte[] body) throws IOException {
        try (RawClient client = node.connect()) {
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length + "\r\n\r\n")
                    .send(body);
            assertThat(client.response().text()).isEqualTo("app");
        }
        assertThat(Arrays.equals(originals.get(originals.size() - 1).body(), body))
                .isTrue();
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void theMirrorGetsWhatThePoolGetsAndTheClientSeesNothingOfIt(EachVersion http) throws Exception {
        start("");

        EachVersion.Reply reply = http.get(node, "/v1/a?b=c", "x-own", "1");

        assertThat(reply.body()).isEqualTo("app");
        assertThat(reply.headers()).doesNotContainKey("set-cookie");
        awaitCount("same", 1);
        assertThat(copies.get(0).target()).isEqualTo("/a?b=c");
        assertThat(copies.get(0).fields()).isEqualTo(originals.get(0).fields());
        assertThat(copies.get(0).fields().all("X-Edit")).containsExactly("once");
    }

    @Test
    void comparesTheStatusesAndCopiesOnlyWhatReachesThePool() throws Exception {
        start("");

        for (String path : List.of("/next", "/broken", "/private", "/denied", "/cached", "/cached")) {
            assertThat(EachVersion.HTTP_1.get(node, path).status()).isEqualTo(path.equals("/denied") ? 403 : 200);
        }

        awaitCount("2xx_to_5xx", 1);
        awaitCount("same", 1);
        assertThat(count("sent")).isEqualTo(2);
        assertThat(copies).extracting(WireRequest::target).containsExactlyInAnyOrder("/next", "/broken", "/cached");
    }

    @Test
    void copiesBodiesOfEveryFraming() throws Exception {
        start("");
        byte[] large = random(3 << 20);

        upload(large);
        awaitCount("same", 1);
        node.exchange(
                "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\nX-Sum: 3\r\n\r\n");
        awaitCount("same", 2);
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, Http2Client.request("POST", "/"))
                    .data(1, false, "de")
                    .data(1, true, "f")
                    .answer(1);
        }
        awaitCount("same", 3);
        upload(new byte[0]);
        awaitCount("same", 4);

        assertThat(Arrays.equals(copies.get(0).body(), large)).isTrue();
        assertThat(copies.subList(1, 4)).extracting(WireRequest::text).containsExactly("abc", "def", "");
        assertThat(copies.get(1).trailers()).isEqualTo(originals.get(1).trailers());
    }

    @Test
    void aMirrorThatReadsLateGetsTheWholeBodyAfterTheClientHasItsResponse() throws Exception {
        CountDownLatch clientDone = new CountDownLatch(1);
        next.script(connection -> {
            Await.passed(clientDone);
            recordCopies().serve(connection);
        });
        start("timeout: 1m");
        byte[] large = random(12 << 20);

        upload(large);
        clientDone.countDown();

        awaitCount("same", 1);
        assertThat(Arrays.equals(copies.get(0).body(), large)).isTrue();
    }

    @Test
    void aCopyAboveTheBufferIsAbortedAndFreesIt() throws Exception {
        CountDownLatch clientDone = new CountDownLatch(1);
        next.script(connection -> Await.passed(clientDone));
        start("max-buffer: 256KiB, max-requests: 1");

        upload(random(24 << 20));
        clientDone.countDown();

        awaitCount("aborted", 1);
        next.script(recordCopies());
        upload(random(200 << 10));
        awaitCount("same", 1);
    }

    @Test
    void copiesGoFirstWhenTheNodeIsShortOfMemory() throws Exception {
        CountDownLatch clientDone = new CountDownLatch(1);
        next.script(connection -> Await.passed(clientDone));
        node = TestNode.startWithBudget("16MiB", file("max-buffer: 1GiB, timeout: 1h"));

        upload(random(40 << 20));

        awaitCount("aborted", 1);
        clientDone.countDown();
    }

    @Test
    void aSilentMirrorHoldsOnlyItsLimitAlsoAcrossAReload() throws Exception {
        next.script(BackendScript.silent());
        start("max-requests: 3, timeout: 1h");

        for (int request = 0; request < 10; request++) {
            assertThat(node.exchange(GET).text()).isEqualTo("app");
            node.reload(file("max-requests: 3, timeout: " + (10 + request) + "m"));
        }

        assertThat(List.of(count("sent"), count("dropped"))).containsExactly(3.0, 7.0);
    }

    @Test
    void aCopyEndsAtItsTimeoutAndAnEndlessResponseStillCounts() throws Exception {
        next.script(BackendScript.silent());
        start("max-requests: 1, timeout: 500ms");

        node.exchange(GET);
        awaitCount("failed", 1);
        next.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n"));
        node.exchange(GET);

        awaitCount("same", 1);
        assertThat(next.connection(1).ending()).isNotNull();
    }

    @Test
    void aCopyHasTheTimeoutsOfItsRoute() throws Exception {
        next.script(BackendScript.silent());
        start("timeout: 1h");

        assertThat(EachVersion.HTTP_1.get(node, "/slow").status()).isEqualTo(200);

        awaitCount("failed", 1);
        assertThat(node.meter("millrace.policy.actions", "outcome", "expired")).isZero();
    }

    @Test
    void aLargeResponseIsNotReadToItsEnd() throws Exception {
        next.script(connection -> {
            connection.requestOrNull();
            connection.send("HTTP/1.1 200 OK\r\n\r\n");
            while (true) {
                connection.send(new byte[65_536]);
            }
        });
        start("timeout: 1h");

        node.exchange(GET);

        awaitCount("same", 1);
    }

    @Test
    void aCopyTakesNoPlaceInTheQueueOfItsPool() throws Exception {
        next.script(BackendScript.silent());
        node = TestNode.start(file("timeout: 1h")
                .replace("name: next,", "name: next, limits: { per-endpoint: 1, queue: 10, queue-timeout: 1h },"));

        for (int request = 0; request < 3; request++) {
            node.exchange(GET);
        }

        awaitCount("failed", 2);
    }

    @Test
    void aDeadMirrorFailsNoClientAndIsUsedAgainWhenItReturns() throws Exception {
        next.refuse();
        start("");

        for (int request = 0; request < 5; request++) {
            upload(random(1000));
        }
        awaitCount("failed", 5);
        next.comeBack();

        Await.until("a copy reaches the mirror", () -> {
            try {
                return node.exchange(GET).status() == 200 && count("same") > 0;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Test
    void theCopyOfAnAbandonedUploadIsNeverCompleted() throws Exception {
        start("");

        try (RawClient client = node.connect()) {
            client.send("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n");
            Await.until("the first chunk", () -> next.connection(0).received().contains("half"));
            client.reset();
        }

        awaitCount("aborted", 1);
        assertThat(next.connection(0).ending()).isNotNull();
        assertThat(copies).isEmpty();
    }

    @Test
    void copiesTheConfiguredShare() throws Exception {
        start("percent: 25");

        try (RawClient client = node.connect()) {
            for (int request = 0; request < 400; request++) {
                client.exchange(GET);
            }
        }

        assertThat(count("sent")).isBetween(98.0, 102.0);
        awaitCount("same", (int) count("sent"));
    }
}
