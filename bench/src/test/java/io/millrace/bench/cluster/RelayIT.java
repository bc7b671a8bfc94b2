package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Four Millrace processes whose links nftables cuts. Each has one seed.
 * {@code RelaySimulationTest} checks the one-second bound for relaying.
 */
@Tag("cluster")
@Timeout(600)
final class RelayIT {

    private static final int NODES = 4;
    private static final String SHARED = "overrides: shared";
    private static final String RELAYED_FRAMES = "millrace_cluster_relayed_frames_total";

    private static ProgramLab lab;

    @BeforeAll
    @Timeout(600)
    static void start() throws IOException {
        assumeThat(Lan.obstacleOrNull()).as("why there is no lab network").isNull();
        lab = new ProgramLab(NODES);
        for (int host = 1; host <= NODES; host++) {
            lab.start(host, Math.max(1, host - 1), ProgramLab.CURRENT, SHARED);
        }
    }

    @AfterAll
    static void stop() {
        if (lab != null) {
            lab.close();
        }
    }

    @BeforeEach
    void restoreAllLinks() {
        lab.lan().mend();
        for (int host = 1; host <= NODES; host++) {
            int self = host;
            awaitLinks(
                    host,
                    hosts().filter(other -> other != self)
                            .mapToObj(other -> "n" + other + " direct")
                            .toArray(String[]::new));
        }
    }

    /* The links of a node that stalls are rightly bypassed, so this awaits a round without a stall. */
    @Test
    void aCompleteMeshRelaysNothing() {
        ProgramLab.await(
                () -> {
                    long before = relayedFrames();
                    assertSpreads(1, 4);
                    assertSpreads(3, 2);
                    return relayedFrames() == before;
                },
                () -> "frames were relayed in every round\n" + lab.logs());
    }

    /* Every node of a chain is cut off from another one, so the JGroups coordinator is too. */
    @Test
    void aChainCarriesSessionsFromEndToEnd() {
        cut(1, 3);
        cut(1, 4);
        cut(2, 4);

        assertSpreads(1, 4);
        awaitLinks(1, "n2 direct", "n3 relayed n2", "n4 relayed n2 n3");
        assertSpreads(4, 1);
        assertOverrideSpreads(1, 4);
        assertThat(lab.metric(2, RELAYED_FRAMES)).isPositive();
        String relayed = "millrace_cluster_link{link=\"relayed\",peer=\"n4\",via=\"n2,n3\"} 1";
        ProgramLab.await(() -> linkSamples(1).contains(relayed), () -> linkSamples(1));
        assertThat(linkSamples(1)).hasSize(NODES);

        cut(3, 4);

        awaitLinks(1, "n2 direct", "n3 relayed n2", "n4 unreachable");
        awaitLinks(4, "n1 unreachable", "n2 unreachable", "n3 unreachable");
        awaitMembers(1, 3);
        awaitMembers(4, 1);
        lab.addClients(20, 1, 4);
        restoreAllLinks();
        lab.awaitSessions(1, 2, 3, 4);
    }

    @Test
    void aStarCarriesSessionsBetweenItsLeaves() {
        cut(1, 2);
        cut(1, 3);
        cut(2, 3);

        assertSpreads(2, 1);
        awaitLinks(2, "n1 relayed n4", "n3 relayed n4", "n4 direct");
        assertSpreads(1, 3);
        assertSpreads(3, 2);
        assertOverrideSpreads(2, 3);
        hosts().forEach(host -> awaitMembers(host, NODES));
    }

    @Test
    void oneWayLossIsBypassed() {
        lab.lan().drop(3, 1);

        assertSpreads(3, 1);
        assertSpreads(1, 3);
        assertOverrideSpreads(3, 1);
        ProgramLab.await(() -> links(3).get(0).startsWith("n1 relayed"), () -> links(3));
    }

    @Test
    void aNodeStartsWithOnlyOneReachableMember() throws IOException {
        lab.addClients(20, 1, 2, 3);
        String reason = setOverride(1);
        lab.stop(4);
        cut(4, 1);
        cut(4, 2);

        lab.start(4, 3, ProgramLab.CURRENT, SHARED);

        assertThat(lab.admin(4, "/config")).contains(reason);
        lab.assertAllClientsKeepTheirBackends(4);
        awaitLinks(4, "n1 relayed n3", "n2 relayed n3", "n3 direct");
        assertSpreads(1, 4);
        assertSpreads(4, 2);
    }

    private static IntStream hosts() {
        return IntStream.rangeClosed(1, NODES);
    }

    private static void cut(int one, int other) {
        lab.lan().drop(one, other);
        lab.lan().drop(other, one);
    }

    private static void assertSpreads(int from, int to) {
        lab.addClients(20, from);
        lab.awaitSessions(hosts().toArray());
        lab.assertAllClientsKeepTheirBackends(to);
    }

    private static void assertOverrideSpreads(int from, int to) {
        String reason = setOverride(from);
        ProgramLab.await(() -> lab.admin(to, "/config").contains(reason), lab::logs);
    }

    private static long relayedFrames() {
        return hosts().mapToLong(host -> lab.metric(host, RELAYED_FRAMES)).sum();
    }

    private static List<String> linkSamples(int host) {
        return lab.samples(host, "millrace_cluster_link{");
    }

    private static void awaitMembers(int host, int count) {
        ProgramLab.await(() -> lab.metric(host, "millrace_cluster_members") == count, lab::logs);
    }

    /** Changes an endpoint's weight, and returns the override's unique reason. */
    private static String setOverride(int host) {
        String reason = UUID.randomUUID().toString();
        String endpoint =
                lab.lan().address(NODES + 1) + ":" + NamedBackends.ports().get(0);
        String body = "{\"weight\": 2, \"reason\": \"" + reason + "\"}";
        lab.admin(host, "/pools/shop/endpoints/" + endpoint, "-H", "Content-Type: application/json", "-d", body);
        return reason;
    }

    private static void awaitLinks(int host, String... expected) {
        ProgramLab.await(
                () -> links(host).equals(List.of(expected)),
                () -> "n" + host + " has " + links(host) + "\n" + lab.logs());
    }

    /** For example {@code n1 direct}, or {@code n2 relayed n1}. */
    private static List<String> links(int host) {
        JsonNode cluster = new ObjectMapper().readTree(lab.admin(host, "/cluster"));
        List<String> links = new ArrayList<>();
        for (JsonNode peer : cluster.path("peers")) {
            List<String> words = new ArrayList<>(
                    List.of(peer.path("name").asString(), peer.path("link").asString()));
            peer.path("via").forEach(relay -> words.add(relay.asString()));
            links.add(String.join(" ", words));
        }
        cluster.path("unreachable").forEach(name -> links.add(name.asString() + " unreachable"));
        return links.stream().sorted().toList();
    }
}
