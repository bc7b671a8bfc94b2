package io.millrace.proxy.lab.state;

import static io.millrace.proxy.lab.state.Probe.ONE_ENDPOINT;
import static io.millrace.proxy.lab.state.Probe.RESPOND;
import static io.millrace.proxy.lab.state.Probe.TWO_ZONES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.state.Probe.Observer;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Collectors;
import java.util.zip.CRC32;

/** What an operator has set or started, and what the node has recorded for one. */
final class OperatorProbes {
    private static final String NO_HOLD_DOWN = TWO_ZONES + ", failover: { hold-down: 0s, overprovisioning: off }";

    private OperatorProbes() {}

    static List<Probe> all() {
        return List.of(
                new Probe("Overrides", "override", OperatorProbes::override)
                        .pool(NO_HOLD_DOWN)
                        .removed()
                        .edited(":8000", ":8001")
                        .withdrawnBy(sample -> sample.post("/pools/$ID/endpoints/$A:8000/restore", "{}")),
                new Probe("Drained nodes", "drained-node", OperatorProbes::drainedNode)
                        .beforeStart(OperatorProbes::storeNodeDrains)
                        .withdrawnBy(sample -> sample.post("/nodes/$ID", "{'state':'ready'}")),
                new Probe("Bans", "ban", OperatorProbes::ban)
                        .listener(RESPOND)
                        .withdrawnBy(sample -> sample.post("/bans/remove", "{'address':'127.2.$N.1'}")),
                new Probe("A running drill", "drill", OperatorProbes::drill)
                        .pool(NO_HOLD_DOWN)
                        .removed()
                        .onePerNode()
                        .clearedBy(sample -> sample.post("/drills/stop", "{}")),
                new Probe(
                        "Drill reports",
                        "report",
                        sample -> node -> node.get("/drills/reports")
                                .findValuesAsString("name")
                                .contains("earlier")),
                new Probe("A running tap", "tap", OperatorProbes::tap)
                        .listener(RESPOND)
                        .removed(),
                new Probe("Metrics", "metric", OperatorProbes::metric).pool(ONE_ENDPOINT),
                new Probe("Metrics", "event", OperatorProbes::event).pool(ONE_ENDPOINT),
                new Probe("Metrics", "log-level", OperatorProbes::logLevel),
                new Probe("The configuration for a rollback", "previous", OperatorProbes::previousConfiguration));
    }

    private static Observer override(Sample sample) {
        sample.post("/pools/$ID/endpoints/$A:8000", "{'state':'maintenance'}");
        return node -> sample.isServedBy("B", node);
    }

    /** A drain of the node itself would end the state of other rows, so it starts with drains of absent peers. */
    private static synchronized void storeNodeDrains(Sample sample) throws IOException {
        long nowMillis = System.currentTimeMillis();
        String records = sample.lab.samples.stream()
                .filter(each -> each.probe == sample.probe)
                .map(each -> each.expand("{'kind':'node-state','subject':'$ID','value':'draining','version':1,"
                        + "'node':'$ID','by':'a','from':'b','reason':'','at':" + nowMillis + "}"))
                .collect(Collectors.joining(","));
        String state = (sample.lab.nodes.size() > 1
                        ? "{'cluster':'millrace','horizon':0,'syncedVersion':1,'nodeRecords':[],'clusterRecords':[$]}"
                        : "{'cluster':'','horizon':0,'syncedVersion':0,'nodeRecords':[$],'clusterRecords':[]}")
                .replace("$", records)
                .replace('\'', '"');
        CRC32 crc = new CRC32();
        crc.update(state.getBytes(UTF_8));
        Files.writeString(
                Files.createDirectories(sample.node().stateDirectory()).resolve("state.json"),
                "{\"version\":1,\"crc32\":" + crc.getValue() + ",\"state\":" + state + "}");
    }

    private static Observer drainedNode(Sample sample) {
        return node ->
                node.get("/overrides").path("nodes").findValuesAsString("name").contains(sample.id);
    }

    private static Observer ban(Sample sample) {
        sample.post("/bans", "{'address':'127.2.$N.1'}");
        InetAddress client = InetAddress.ofLiteral(sample.expand("127.2.$N.1"));
        return node -> {
            try (RawClient connection =
                    Sample.patient(new Socket(sample.front(node).getAddress(), 80, client, 0))) {
                try {
                    return connection
                                    .exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                                    .status()
                            != 200;
                } catch (IOException refused) {
                    return true;
                }
            }
        };
    }

    /** The earlier drill leaves the report that another probe observes. */
    private static Observer drill(Sample sample) {
        String plan = "{'force':true,'plan':'{ name: NAME, fail: [ { pool: $ID, zone: a } ], duration: 1h }'}";
        sample.post("/drills/start", plan.replace("NAME", "earlier"));
        sample.post("/drills/stop", "{}");
        sample.post("/drills/start", plan.replace("NAME", "$ID"));
        return node -> sample.isServedBy("B", node);
    }

    private static Observer tap(Sample sample) throws IOException {
        ChildProcess curl = sample.lab.closing(Shell.HOST.start(
                "exec curl -sSNf --noproxy '*' --json \"$1\" http://$2:9900/tap --retry 20",
                sample.expand("{\"listener\":\"$ID\",\"duration\":\"10m\"}"),
                sample.node().host));
        return node -> {
            String path = "/" + System.nanoTime();
            node.await(
                    "the tap shows a request or ends",
                    tapped -> sample.get(node, path).status() == 200 && (curl.count(path) > 0 || !curl.alive()));
            return curl.count(path) > 0;
        };
    }

    private static Observer metric(Sample sample) throws IOException {
        sample.get(sample.node(), "/");
        String counted = sample.expand("millrace_endpoint_exchanges_total.*\"$ID\".* 1(\\.0)?");
        return node -> node.call("GET", "/metrics", "").lines().anyMatch(line -> line.matches(counted));
    }

    private static Observer event(Sample sample) {
        sample.post("/pools/$ID/endpoints/$A:8000", "{'state':'draining','reason':'recorded'}");
        sample.post("/pools/$ID/endpoints/$A:8000/restore", "{}");
        return node -> node.call("GET", "/events?after=0", "").contains("recorded");
    }

    private static Observer logLevel(Sample sample) {
        sample.post("/log-level", "{'level':'info'}");
        return node -> sample.read(node, "/log-level", "/source").equals("override");
    }

    private static Observer previousConfiguration(Sample sample) {
        String previous = sample.read(sample.node(), "/reload/status", "/previousSha256");
        assertThat(previous).hasSize(64);
        return node -> sample.read(node, "/reload/status", "/previousSha256").equals(previous);
    }
}
