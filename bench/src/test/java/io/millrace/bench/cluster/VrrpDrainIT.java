package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.VirtualAddressSite.NODES;
import static io.millrace.bench.cluster.VirtualAddressSite.SHORT_SILENCE;
import static io.millrace.bench.cluster.VrrpGroup.ADDRESS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code ctl drain node:NAME} and the address's holder, with real Keepalived and sticky HTTP and UDP clients. */
@Tag("ha")
@Timeout(600)
final class VrrpDrainIT {

    @AutoClose
    private VirtualAddressSite site;

    private VrrpGroup vrrp;

    @Test
    void aDrainMovesTheAddressAndNeverLeavesItWithoutAHolder() throws Exception {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        site = new VirtualAddressSite(ADDRESS, 0, host -> VrrpGroup.ha(host, ""));
        vrrp = new VrrpGroup(site);
        vrrp.start(site::startNode);
        awaitHolders(3, 1);

        drainTheHolder();
        returnTheAddress();
        blockVrrp();
        drainWhileNoPeerRunsKeepalived();
        meetAnEarlierRelease();
    }

    private void drainTheHolder() {
        ctl(3, 0, "drain", "node:node-1", "--for", "1h", "--wait", "2m");
        assertThat(vrrp.holders()).containsExactly(2);
        assertThat(site.isReady(1)).isFalse();
        assertThat(site.get(1, "/status").at("/node/connections").asInt(-1)).isZero();
        site.awaitAllServed("VRRP holder drained", System.nanoTime(), SHORT_SILENCE);
        awaitHolders(3, 2);
        assertThat(ctl(3, 0, "cluster")).containsPattern("node-2 +yes +" + ADDRESS);
        assertThat(ctl(1, 0, "status")).contains("virtual address " + ADDRESS + ": held by node-2");
        assertThat(site.get(1, "/events").toString()).contains("ADDRESS_LOST");
        assertThat(site.get(2, "/events").toString()).contains("ADDRESS_GAINED");
    }

    private void returnTheAddress() {
        site.post(2, "/nodes/node-1", "{\"state\": \"ready\", \"wait\": \"25s\"}");
        drain(3);
        assertThat(vrrp.holders()).containsExactly(2);
        drain(2);
        assertThat(vrrp.holders()).containsExactly(1);
        site.awaitAllServed("VRRP address returned", System.nanoTime(), SHORT_SILENCE);
        List.of(2, 3).forEach(host -> site.post(1, "/nodes/node-" + host, "{\"state\": \"ready\"}"));
        NODES.forEach(site::awaitReady);
    }

    private void drain(int host) {
        site.post(1, "/nodes/node-" + host, "{\"state\": \"draining\", \"wait\": \"25s\"}");
    }

    private void blockVrrp() {
        int standby = vrrp.awaitOneHolder() % NODES.size() + 1;
        site.shell(standby, """
                nft 'add table ip test; add chain ip test in { type filter hook input priority 0; }
                     add rule ip test in ip protocol 112 drop; add chain ip test out { type filter hook output priority 0; }
                     add rule ip test out ip protocol 112 drop'
                """);
        site.await("two holders are a fault", () -> fault(1).equals("duplicate"));
        assertThat(site.get(1, "/status").path("problems").toString()).contains("several nodes hold");
        site.shell(standby, "nft delete table ip test");
        site.await("the fault ends", () -> fault(1).isEmpty());
    }

    private void drainWhileNoPeerRunsKeepalived() throws IOException {
        for (int host : List.of(2, 3)) {
            site.shell(host, "kill $(cat '" + site.file("keepalived-" + host + ".pid") + "')");
            site.awaitLog(host, "keepalived", "Stopped Keepalived");
        }
        awaitHolders(1, 1);
        site.post(2, "/nodes/node-1", "{\"state\": \"draining\"}");
        site.await(
                "the drain is suspended",
                () -> site.get(1, "/status").path("ha").has("suspended"));
        awaitHolders(2, 1);
        assertThat(site.isReady(1)).isTrue();

        VrrpGroup.startKeepalived(site, 2);
        drain(1);
        assertThat(vrrp.holders()).containsExactly(2);
    }

    private void meetAnEarlierRelease() throws Exception {
        String release = EarlierRelease.latest().classPath();
        site.node(3).kill();
        site.startNode(3, release);
        site.awaitReady(3);
        site.await(
                "node 3 is unknown",
                () -> site.get(2, "/status").at("/ha/unknown").size() == 1);
        assertThat(ctl(2, 1, "drain", "node:node-3", "--force")).contains("node node-3: its release is too old");
        assertThat(ctl(2, 0, "cluster")).containsPattern("node-3 +\\w+ +unknown");
        assertThat(ctl(3, 1, "drain", "node:node-3")).contains("too old");
    }

    private String fault(int host) {
        return site.get(host, "/status").at("/ha/addresses/0/fault").asString("");
    }

    private void awaitHolders(int observer, int holder) {
        site.await(
                "node " + observer + " names holder " + holder,
                () -> site.get(observer, "/status")
                        .at("/ha/addresses/0/holders")
                        .toString()
                        .equals("[\"node-" + holder + "\"]"));
    }

    private String ctl(int host, int exitCode, String... words) {
        List<String> command = new ArrayList<>(List.of("sh", "-c", "\"$@\" 2>&1; echo \"exit $?\"", "sh"));
        command.addAll(LabSite.millrace("ctl"));
        command.addAll(List.of(words));
        String output = site.output(host, command);
        System.out.println(output);
        assertThat(output).as(site::logs).endsWith("exit " + exitCode + "\n");
        return output;
    }
}
