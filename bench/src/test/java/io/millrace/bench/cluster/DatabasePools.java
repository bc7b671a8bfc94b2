package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.VirtualAddressSite.BACKENDS;
import static io.millrace.bench.cluster.VirtualAddressSite.LEADERS;
import static io.millrace.bench.cluster.VirtualAddressSite.NODES;

import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** The {@code tcp} pools of a {@link VirtualAddressSite}, each with a leader, a standby and manual failback. */
final class DatabasePools {
    static final int FIRST_LISTENER_PORT = 6000;
    static final int LEADER_PORT = NamedBackends.ports().get(0);
    static final int STANDBY_PORT = NamedBackends.ports().get(1);

    /* Without a hold-down, only the hold keeps clients from a leader that has returned. */
    private static final String POOL = """
              - name: db-%d
                health-check: { type: tcp }
                failover: { failback: manual, overprovisioning: off, hold-down: 0s }
                zones:
                  - { name: leader, endpoints: [ "%s:%d" ] }
                  - { name: standby, role: backup, endpoints: [ "%s:%d" ] }
            """;

    private final LabSite site;
    private final int count;
    private NodeProcess leaders;

    DatabasePools(LabSite site, int count) {
        this.site = site;
        this.count = count;
    }

    String listeners(String address) {
        return lines(i -> "  - { name: db-%1$d, bind: \"%2$s:%3$d\", protocol: tcp, pool: db-%1$d }\n"
                .formatted(i, address, FIRST_LISTENER_PORT + i));
    }

    String pools() {
        return lines(i -> POOL.formatted(i, site.address(LEADERS), LEADER_PORT, site.address(BACKENDS), STANDBY_PORT));
    }

    private String lines(IntFunction<String> ofPool) {
        return IntStream.range(0, count).mapToObj(ofPool).collect(Collectors.joining());
    }

    void startLeaders() {
        leaders = site.startBackends(LEADERS);
    }

    void killLeaders() {
        leaders.kill();
    }

    /** Waits until every node has no hold, and would send all clients to the leaders. */
    void awaitNoHold() {
        awaitOnAllNodes("no pool is held", 0, pool -> leaderShare(pool) == 100);
    }

    /** Waits until every node holds every pool on its standby, although it sees the leader healthy. */
    void awaitAllHeld() {
        awaitOnAllNodes(
                "all pools are held",
                count,
                pool -> leaderShare(pool) == 0
                        && pool.findValuesAsString("mayFailBack").contains("true"));
    }

    private static double leaderShare(JsonNode pool) {
        return pool.required("tiers").required(0).required("share").asDouble();
    }

    private void awaitOnAllNodes(String what, int holds, Predicate<JsonNode> expected) {
        for (int host : NODES) {
            site.await(
                    what + " on node " + host,
                    () -> site.get(host, "/overrides").required("holds").size() == holds
                            && names().stream().allMatch(name -> expected.test(site.get(host, "/pools/" + name))));
        }
    }

    /** Ends all holds on one node: the first with {@code ctl}, and the others with its API call, which starts no JVM. */
    void failBack(int host) {
        site.output(host, LabSite.millrace("ctl", "failback", names().get(0)));
        names().stream().skip(1).forEach(name -> site.post(host, "/pools/" + name + "/failback", "{}"));
    }

    private List<String> names() {
        return IntStream.range(0, count).mapToObj(i -> "db-" + i).toList();
    }
}
