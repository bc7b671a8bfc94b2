package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.FakeAgent;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Agent checks over real sockets. Only the endpoint a has an agent. */
final class AgentCheckIT {

    private final CheckedServer a = new CheckedServer("a");
    private final CheckedServer b = new CheckedServer("b");
    private final FakeAgent agent = new FakeAgent();

    AgentCheckIT() throws IOException {}

    @AfterEach
    void close() throws IOException {
        a.close();
        b.close();
        agent.close();
    }

    private String site(String agentKeys, String... poolLines) {
        List<String> lines = new ArrayList<>(List.of(poolLines));
        lines.add("failover: { slow-start: 0s }");
        lines.add("health-check: { type: http, %s, agent: { port: %d%s } }"
                .formatted(Watched.AT_ONCE, agent.port(), agentKeys));
        return Setup.listener("web", "http", List.of())
                + Setup.pool(
                        lines,
                        "      - { name: z, endpoints: [ %s, %s ] }\n"
                                .formatted(
                                        a.endpoint("http"), b.endpoint("http").replace(" }", ", agent: off }")));
    }

    private static List<String> responders(Watched site, int requests) throws IOException {
        List<String> names = new ArrayList<>();
        try (RawClient client = site.node().connect()) {
            for (int i = 0; i < requests; i++) {
                names.add(client.exchange("GET /" + i + " HTTP/1.1\r\nHost: a\r\n\r\n")
                        .text());
            }
        }
        return names;
    }

    private static void awaitMetric(Watched site, String name, double value) {
        String endpoint = site.member(0).plan().name().replace("z/", "");
        Await.until(name, () -> site.node().meter("millrace.endpoint.agent." + name, "endpoint", endpoint) == value);
    }

    @Tag("traffic")
    @ParameterizedTest
    @CsvSource({"round-robin, 30", "least-request, 30", "least-connections, 30", "first-available, 90"})
    void halfTheWeightIsAThirdOfTheRequestsUnlessOnlyTheFirstServes(String balance, int expected) throws Exception {
        agent.reply("up, 50%\r\n");
        try (Watched site = Watched.startAlone(site("", "balance: " + balance))) {
            awaitMetric(site, "percent", 50);
            site.awaitHealth(Health.UP, Health.UP);
            site.awaitMember(0, member -> member.agent().weightPercent() == (expected == 90 ? 100 : 50));

            assertThat(site.answers(90).get("a")).isBetween(expected - 5, expected + 5);
        }
    }

    @Tag("traffic")
    @ParameterizedTest
    @CsvSource({"maglev", "rendezvous"})
    void aNewPercentageMovesFewKeys(String balance) throws Exception {
        try (Watched site = Watched.startAlone(site("", "balance: " + balance, "hash: { on: path }"))) {
            site.awaitHealth(Health.UP, Health.UP);
            List<String> before = responders(site, 300);

            agent.reply("50%\n");
            site.awaitMember(0, member -> member.share() < 0.4);
            List<String> after = responders(site, 300);

            // A sixth of the keys has to move.
            assertThat(IntStream.range(0, 300).filter(key -> !before.get(key).equals(after.get(key))))
                    .hasSizeBetween(25, 75);
        }
    }

    @Tag("traffic")
    @Test
    void pollsUseTheLinkOfTheZone() throws Exception {
        agent.reply("down\n");
        try (Watched site = Watched.startAlone("links: [ { name: k, source: 127.0.0.7 } ]\n" + site("", "via: k"))) {
            site.awaitHealth(Health.DOWN, Health.UP);
            assertThat(agent.lastClient()).isEqualTo("127.0.0.7");

            agent.reply("up\n");
            site.awaitHealth(Health.UP, Health.UP);
        }
    }

    @Test
    void aReplyCountsOnlyWithItsLineEndAndSurvivesTheAgentAndAReload() throws Exception {
        agent.reply("web", "drain");
        String send = ", send: \"web\\n\"";
        try (Watched site = Watched.startAlone(site(send))) {
            awaitMetric(site, "failing", 1);
            assertThat(site.member(0).agent().failure()).contains("without a line end");
            site.awaitAvailability(0, Availability.AVAILABLE);

            agent.reply("web", "drain\n");
            site.awaitAvailability(0, Availability.CLOSED);
            agent.close();
            site.node().reload(site(send + ", interval: 50ms"));
            site.awaitMember(0, member -> member.agent().failure() != null);

            assertThat(site.answers(10)).isEqualTo(Map.of("b", 10));
        }
    }
}
