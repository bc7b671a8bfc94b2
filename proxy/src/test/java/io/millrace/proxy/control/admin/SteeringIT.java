package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** An operator moves traffic by hand. */
@ExtendWith(CleanState.class)
@Tag("lab")
class SteeringIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @TempDir
    private Path folder;

    @AutoClose
    private RecordingBackend one;

    @AutoClose
    private RecordingBackend other;

    @AutoClose
    private AdminNode node;

    private String endpoint;

    @BeforeEach
    void start() throws Exception {
        one = RecordingBackend.start(BackendScript.ok("one"));
        other = RecordingBackend.start(BackendScript.ok("other"));
        node = AdminNode.start(folder, text());
        endpoint = "/pools/app/endpoints/" + one.address();
    }

    /** Two zones of one tier with one endpoint each. */
    private String text() {
        return "admin: { bind: 127.0.0.1:0 }\n"
                + Setup.listener("web", "http", List.of("access-log: off"))
                + Setup.pool(
                        List.of("balance: round-robin", "failover: { slow-start: 0s }"),
                        Setup.zone("a", "primary", one.address()),
                        Setup.zone("b", "primary", other.address()));
    }

    private RawClient connect() throws IOException {
        return RawClient.connect(node.node().addresses("web").get(0));
    }

    private Set<String> whoAnswers() throws IOException {
        Set<String> answers = new TreeSet<>();
        try (RawClient client = connect()) {
            for (int i = 0; i < 6; i++) {
                answers.add(client.exchange(GET).text());
            }
        }
        return answers;
    }

    @Test
    void aDrainedEndpointFinishesWhatItHasAndGetsNothingNew() throws Exception {
        CountDownLatch finish = new CountDownLatch(1);
        one.script(BackendScript.http(request -> {
            Await.passed(finish);
            return Answers.ok("finished");
        }));
        node.change("/zones/b", "{\"state\": \"draining\"}");
        try (RawClient client = connect()) {
            client.send(GET);
            Await.until("the request is under way", () -> inFlight() == 1);
            node.change("/zones/b", "{\"state\": \"ready\"}");
            JsonNode drained = node.change(endpoint, "{\"state\": \"draining\", \"reason\": \"new disk\"}");
            assertThat(drained.at("/state").asString()).isEqualTo("draining");
            assertThat(drained.at("/configuredState").asString()).isEqualTo("ready");
            assertThat(drained.at("/availability").asString()).isEqualTo("closed");
            assertThat(whoAnswers()).containsExactly("other");
            assertThat(node.get("/metrics").text())
                    .contains(
                            "millrace_endpoint_state{endpoint=\"" + one.address() + "\",pool=\"app\",zone=\"a\"} 1\n");
            finish.countDown();
            assertThat(client.response().text()).isEqualTo("finished");
        }
        node.change(endpoint, "{\"state\": \"ready\"}");
        assertThat(whoAnswers()).containsExactly("finished", "other");
        assertThat(node.json("/overrides").at("/overrides")).isEmpty();
    }

    private int inFlight() {
        try {
            return node.json(endpoint).at("/inFlight").asInt();
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    @Test
    void whatWasSaidHoldsThroughAReloadAndIsListedWithWhoAndWhy() throws Exception {
        node.change("/pools/app/zones/a", "{\"state\": \"maintenance\", \"reason\": \"power\", \"expires\": \"1h\"}");
        assertThat(node.post("/reload", "{}").status()).isEqualTo(200);
        assertThat(whoAnswers()).containsExactly("other");

        JsonNode override = node.json("/config").at("/overrides/0");
        assertThat(override.at("/zone").asString()).isEqualTo("a");
        assertThat(override.at("/reason").asString()).isEqualTo("power");
        assertThat(override.at("/from").asString()).isEqualTo("127.0.0.1");
        assertThat(override.has("until")).isTrue();
        assertThat(node.json("/events").at("/events/0/causes/0/words").asString())
                .isEqualTo("anonymous from 127.0.0.1: power");
        assertThat(CapturedLog.attached().lines())
                .anyMatch(
                        line -> line.message()
                                .matches(
                                        "admin: zone a of pool app is maintenance, until .*Z, by anonymous from 127.0.0.1: power"));
    }

    @Test
    void whatWasSaidForAWhileEndsByItself() throws Exception {
        node.change(endpoint, "{\"state\": \"draining\", \"expires\": \"1h\"}");
        assertThat(whoAnswers()).containsExactly("other");
        node.change(endpoint, "{\"state\": \"draining\", \"expires\": \"1s\"}");
        Await.until("it is over", () -> node.node().health().overrides().isEmpty());
        assertThat(whoAnswers()).containsExactly("one", "other");
    }

    @Test
    void overridesOfAZoneStack() throws Exception {
        node.change("/pools/app/zones/a", "{\"state\": \"draining\", \"expires\": \"24h\"}");
        node.change("/zones/a", "{\"state\": \"draining\", \"expires\": \"1h\"}");
        node.change("/zones/a/restore", "{}");
        assertThat(whoAnswers()).containsExactly("other");
        node.change("/zones/a/restore", "{}");

        node.change("/zones/a", "{\"state\": \"draining\"}");
        node.change("/pools/app/zones/a", "{\"state\": \"ready\", \"expires\": \"1h\"}");
        assertThat(whoAnswers()).containsExactly("one", "other");
        node.change("/pools/app/zones/a/restore", "{}");
        assertThat(whoAnswers()).containsExactly("other");
        assertThat(node.json("/overrides").at("/overrides")).hasSize(1);
    }

    @Test
    @ExpectedLog("^POOL_EMPTY ")
    void readyOpensAZoneThatTheFileClosesButNotItsClosedEndpoints() throws Exception {
        node.edit(
                withZones("{ name: a, state: maintenance, endpoints: [ '%s', { address: '%s', state: draining } ] }"));
        node.change("/reload", "{}");

        JsonNode zone = node.change("/pools/app/zones/a", "{\"state\": \"ready\"}");

        assertThat(zone.at("/endpoints/1/state").asString()).isEqualTo("draining");
        assertThat(whoAnswers()).containsExactly("one");
    }

    @Test
    void anOverrideFollowsItsEndpointIntoAnotherZoneAndARenamedPool() throws Exception {
        node.change(endpoint, "{\"state\": \"maintenance\"}");
        node.edit(withZones("{ name: c, endpoints: [ '%s', '%s' ] }").replace("app", "orders"));
        node.change("/reload", "{}");
        assertThat(whoAnswers()).containsExactly("other");
        JsonNode listed = node.json("/overrides").at("/overrides");
        assertThat(listed).hasSize(1);
        assertThat(listed.at("/0/pool").asString() + "/" + listed.at("/0/zone").asString())
                .isEqualTo("orders/c");

        node.change("/rollback", "{}");
        assertThat(whoAnswers()).containsExactly("other");

        node.change("/reload", "{}");
        node.change(endpoint.replace("app", "orders") + "/restore", "{}");
        node.change("/rollback", "{}");
        assertThat(whoAnswers()).containsExactly("one", "other");
    }

    private String withZones(String zones) {
        return "admin: { bind: 127.0.0.1:0 }\n"
                + Setup.listener("web", "http", List.of("access-log: off"))
                + "pools: [ { name: app, balance: round-robin, failover: { slow-start: 0s }, zones: [ %s ] } ]\n"
                        .formatted(zones.formatted(one.address(), other.address()));
    }

    @Test
    void aWeightIsSetAndTakenBack() throws Exception {
        assertThat(node.change(endpoint, "{\"weight\": 0}")
                        .at("/configuredWeight")
                        .asInt())
                .isOne();
        assertThat(whoAnswers()).containsExactly("other");
        JsonNode restored = node.change(endpoint + "/restore", "{\"reason\": \"enough\"}");
        assertThat(restored.at("/weight").asInt()).isOne();
        assertThat(restored.has("configuredWeight")).isFalse();
        assertThat(whoAnswers()).containsExactly("one", "other");
        assertThat(node.post(endpoint + "/restore", "{}").status()).isEqualTo(409);
    }
}
