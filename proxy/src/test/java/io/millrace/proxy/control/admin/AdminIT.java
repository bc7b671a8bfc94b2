package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Gauge;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** What is to be seen of a node. */
@ExtendWith(CleanState.class)
class AdminIT {

    @TempDir
    private static Path folder;

    private static RecordingBackend backend;
    private static AdminNode node;

    @BeforeAll
    static void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
        node = AdminNode.start(folder, "admin: { bind: 127.0.0.1:0 }\n" + Setup.http(backend.address()));
    }

    @AfterAll
    static void stop() throws Exception {
        node.close();
        backend.close();
    }

    @Test
    void tellsThatItLivesAndIsReady() throws Exception {
        assertThat(node.json("/health").toString()).isEqualTo("{\"alive\":true}");
        assertThat(node.json("/ready").toString()).isEqualTo("{\"ready\":true,\"reasons\":[]}");
    }

    @Test
    void answersASimpleHealthCheckOfHttp10() throws Exception {
        try (RawClient client = node.connect()) {
            WireResponse response = client.send("GET /health HTTP/1.0\r\n\r\n").response();
            assertThat(response.status()).isEqualTo(200);
            assertThat(client.ending()).isNotNull();
        }
    }

    @Test
    void tellsWhatIsCounted() throws Exception {
        assertThat(node.get("/metrics").text()).contains("\nmillrace_");
    }

    @Test
    void aSlowScrapeDelaysNoOtherRequest() throws Exception {
        CompletableFuture<Void> reading = new CompletableFuture<>();
        CompletableFuture<Integer> value = new CompletableFuture<>();
        Gauge slow = Gauge.builder("slow", () -> {
                    reading.complete(null);
                    return value.join();
                })
                .register(node.node().meters());
        try (RawClient scraper = node.connect()) {
            scraper.send("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
            Await.until("the scrape has begun", reading::isDone);
            assertThat(node.get("/connections").status()).isEqualTo(200);
            assertThat(node.get("/status").status()).isEqualTo(200);
            value.complete(7);
            assertThat(scraper.response().text()).contains("\nslow 7\n");
        } finally {
            value.complete(7);
            node.node().meters().remove(slow);
        }
    }

    @Test
    void tellsWhatAConsoleShows() throws Exception {
        sendRequestAndAwaitItsFigures();
        JsonNode status = node.json("/status");
        assertThat(status.at("/node/name").asString()).isEqualTo("test");
        assertThat(status.at("/listeners/0/exchanges").asInt()).isPositive();
        JsonNode endpoint = status.at("/pools/0/zones/0/endpoints/0");
        assertThat(endpoint.at("/name").asString()).isEqualTo(backend.address());
        assertThat(endpoint.at("/state").asString()).isEqualTo("ready");
        assertThat(endpoint.at("/exchanges").asInt()).isPositive();
        assertThat(status.at("/pools/0/tiers/0/share").asDouble()).isEqualTo(100);
    }

    @Test
    void theStatusCanLeaveOutTheRoutes() throws Exception {
        JsonNode whole = node.json("/status");
        JsonNode brief = node.json("/status?omit=routes");
        assertThat(whole.at("/listeners/0/routes")).isNotEmpty();
        assertThat(brief.propertyNames()).containsExactlyElementsOf(whole.propertyNames());
        assertThat(brief.at("/listeners/0/routes").toString()).isEqualTo("[]");
        assertThat(brief.at("/listeners/0/name")).isEqualTo(whole.at("/listeners/0/name"));
        assertThat(brief.get("pools")).hasSameSizeAs(whole.get("pools"));
        assertThat(node.get("/status?omit=pools").status()).isEqualTo(400);
    }

    @Test
    void tellsPercentilesWithinOnePercentToPrometheusToo() throws Exception {
        sendRequestAndAwaitItsFigures();
        String name = "millrace_route_answer_percentile_seconds{listener=\"web\",percentile=\"99\",route=\"*\"} ";
        String line = node.get("/metrics")
                .text()
                .lines()
                .filter(each -> each.startsWith(name))
                .findFirst()
                .orElseThrow();
        double millis =
                node.json("/status").at("/listeners/0/latency/p99Millis").asDouble();
        assertThat(Double.parseDouble(line.substring(name.length())) * 1000)
                .isCloseTo(millis, Percentage.withPercentage(1));
    }

    @Test
    void severalRequestsShareAConnectionOneAfterTheOther() throws Exception {
        try (RawClient client = node.connect()) {
            assertThat(client.exchange(get("/ready")).status()).isEqualTo(200);
            assertThat(client.exchange(get("/pools/app")).text()).contains("\"name\":\"app\"");
            client.send(get("/status") + get("/ready"));
            assertThat(client.response().text()).contains("uptimeMillis");
            assertThat(client.ending()).isNotNull();
        }
    }

    @Test
    void letsABrowserDoNothingButWhatTheConsoleNeeds() throws Exception {
        for (String path : List.of("/", "/console/main.js", "/status", "/nothing")) {
            WireResponse response = node.get(path);
            assertThat(response.fields().all("content-security-policy"))
                    .as(path)
                    .containsExactly(Console.POLICY);
            assertThat(response.fields().all("x-content-type-options")).as(path).containsExactly("nosniff");
            assertThat(response.fields().all("cache-control")).as(path).containsExactly("no-store");
        }
        assertThat(Console.POLICY).startsWith("default-src 'none'; ").doesNotContain("unsafe", "http:", "https:", "*");
    }

    private static void sendRequestAndAwaitItsFigures() throws IOException {
        long before = node.node().figures().listener("web").ended();
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
        }
        Await.until(
                "the request is counted",
                () -> node.node().figures().listener("web").ended() > before);
    }

    private static String get(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
    }
}
