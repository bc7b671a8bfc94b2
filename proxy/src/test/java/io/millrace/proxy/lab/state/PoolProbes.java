package io.millrace.proxy.lab.state;

import static io.millrace.proxy.lab.state.Probe.ONE_ENDPOINT;
import static io.millrace.proxy.lab.state.Probe.TWO_ZONES;

import io.millrace.proxy.lab.state.Probe.Observer;
import io.millrace.proxy.testing.FakeAgent;
import io.millrace.proxy.testing.LossyPort;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.stream.StreamSupport;
import tools.jackson.databind.JsonNode;

/** What a node has learned about its backends. They then behave so that it cannot learn the same again. */
final class PoolProbes {
    private static final String A = "/zones/0/endpoints/0/";
    /** Only a first check can end a DOWN verdict during a run. */
    private static final String SLOW_RISE = "interval: 10s, fast-interval: 10s, timeout: 9s, rise: 100 }";

    private static final String QUICK_CHECK =
            ", health-check: { type: http, interval: 1s, longest-interval: 1s, timeout: 1m, rise: 1, fall: 1 }";
    /** The capacity check wants two zones. The backup is dead, or it would take the load. */
    private static final String OVERLOAD = TWO_ZONES.replace("$B:8000", "$B:8001") + ", overload: on";

    private PoolProbes() {}

    static List<Probe> all() {
        Probe.Action fail = sample -> sample.status = 503;
        Probe.Action reset = sample -> sample.post("/capacity/reset", "{}");
        return List.of(
                new Probe("Health and ejections", "health", sample -> down(sample, "/pools/$ID", A + "health"))
                        .pool(TWO_ZONES + ", health-check: { type: http, " + SLOW_RISE)
                        .beforeStart(fail)
                        .removed()
                        .edited("type: http", "type: tcp"),
                new Probe("Health and ejections", "ejection", PoolProbes::ejection)
                        .pool("endpoints: [ '$A:8000', '$B:8000' ], ejection: { base-time: 1h, longest-time: 1h }")
                        .beforeStart(fail)
                        .removed()
                        .edited(":8000", ":8001"),
                new Probe("Reports of agents", "agent", PoolProbes::agent)
                        .pool(TWO_ZONES + ", health-check: { type: tcp, agent: { port: 8004, interval: 1s } }")
                        .removed()
                        .edited("port: 8004", "port: 8005"),
                new Probe("Health of links", "link", PoolProbes::link)
                        .entry(
                                "links",
                                "source: [ $B ], health-check: { type: tcp, address: $A, port: 8002, interval: 5s, fall: 1, rise: 100 }")
                        .pool(ONE_ENDPOINT + ", via: { primary: [ $ID ] }"),
                new Probe(
                                "Health of links",
                                "dns-address",
                                sample -> down(sample, "/gtm/pools/$ID", "/addresses/0/health"))
                        .entry(
                                "address-pools",
                                "addresses: [ $A ], health-check: { type: http, port: 8000, " + SLOW_RISE)
                        .beforeStart(fail),
                new Probe("Loss and delay of links", "degraded-link", PoolProbes::degradedLink)
                        .entry(
                                "links",
                                "source: [ $B ], hold-down: 1h, health-check: { type: tcp, address: $A, port: 8003, interval: 50ms, timeout: 1m, max-loss: 10% }")
                        .pool(ONE_ENDPOINT + ", via: { primary: [ $ID ] }"),
                new Probe("Failback hold-downs", "hold-down", PoolProbes::failover)
                        .pool(TWO_ZONES + QUICK_CHECK + ", failover: { hold-down: 1h, overprovisioning: off }")
                        .removed()
                        .edited(":8000", ":8001")
                        .withdrawnBy(PoolProbes::failBack),
                new Probe("Overrides", "hold", PoolProbes::failover)
                        .pool(TWO_ZONES + QUICK_CHECK + ", failover: { failback: manual, overprovisioning: off }")
                        .removed()
                        .edited(":8000", ":8001")
                        .withdrawnBy(PoolProbes::failBack),
                new Probe("Learned limits", "learned-limit", PoolProbes::learnedLimit)
                        .pool(OVERLOAD)
                        .removed(),
                new Probe("Learned capacities", "capacity", PoolProbes::learnedCapacity)
                        .pool(OVERLOAD)
                        .clearedBy(reset),
                new Probe("Capacity peaks", "peak", PoolProbes::peak)
                        .pool(TWO_ZONES)
                        .clearedBy(reset));
    }

    private static Observer down(Sample sample, String path, String pointer) {
        Observer down = node -> {
            node.await("a verdict", checked -> !sample.read(node, path, pointer).equals("unknown"));
            return sample.read(node, path, pointer).equals("down");
        };
        sample.await("down", down);
        sample.status = 200;
        return down;
    }

    private static Observer agent(Sample sample) throws IOException {
        Observer drained = node -> sample.read(node, "/pools/$ID", A + "state").equals("draining");
        try (FakeAgent agent = new FakeAgent(InetAddress.ofLiteral(sample.expand("$A")), 8004)) {
            agent.reply("drain\n");
            sample.await("drained", drained);
        }
        return drained;
    }

    private static Observer link(Sample sample) throws IOException {
        Observer down = node -> {
            node.await("a verdict", checked -> !linkState(sample, node).equals("unknown"));
            return linkState(sample, node).equals("down");
        };
        sample.await("down", down);
        sample.lab.closing(new ServerSocket(8002, 1000));
        return down;
    }

    private static String linkState(Sample sample, StateNode node) {
        return element(node.get("/links").get("links"), "name", sample.id)
                .path("state")
                .asString();
    }

    private static Observer degradedLink(Sample sample) throws IOException {
        LossyPort router = new LossyPort(InetAddress.ofLiteral(sample.expand("$A")), 8003);
        sample.lab.closing(router);
        Observer degraded = node -> linkState(sample, node).equals("degraded");
        router.lossy(true);
        sample.await("degraded", degraded);
        router.lossy(false);
        return degraded;
    }

    private static Observer ejection(Sample sample) {
        Observer ejected = node -> {
            boolean onlyB = true;
            for (int i = 0; i < 7; i++) {
                onlyB &= sample.get(node, "/" + i).text().equals("B");
            }
            return onlyB && sample.read(node, "/pools/$ID", A + "ejection").equals("endpoint");
        };
        sample.await("an ejection", ejected);
        sample.status = 200;
        return ejected;
    }

    private static Observer failover(Sample sample) {
        sample.await("the primary serves", node -> sample.isServedBy("A", node));
        sample.status = 503;
        sample.await("the backup serves", node -> sample.isServedBy("B", node));
        sample.status = 200;
        return node -> {
            node.await(
                    "the primary is up",
                    checked -> sample.read(node, "/pools/$ID", A + "health").equals("up"));
            return sample.isServedBy("B", node);
        };
    }

    private static void failBack(Sample sample) {
        if (sample.read(sample.node(), "/pools/$ID", "/mayFailBack").equals("true")) {
            sample.post("/pools/$ID/failback", "{}");
        }
    }

    private static Observer learnedLimit(Sample sample) throws Exception {
        return overloadUntil(
                sample,
                node -> element(node.get("/status").at("/overload/pools"), "pool", sample.id)
                                .at("/endpoints/0/saturatedPerSecond")
                                .asDouble()
                        > 0);
    }

    private static Observer learnedCapacity(Sample sample) throws Exception {
        return overloadUntil(
                sample,
                node -> capacity(sample, node).at("/zones/0/capacityLearned").asBoolean());
    }

    private static Observer peak(Sample sample) throws IOException {
        for (int i = 0; i < 50; i++) {
            sample.get(sample.node(), "/");
        }
        return node -> capacity(sample, node).at("/demand/requests").asDouble() > 0;
    }

    private static JsonNode capacity(Sample sample, StateNode node) {
        return element(node.get("/capacity").get("pools"), "name", sample.id);
    }

    private static JsonNode element(JsonNode array, String key, String value) {
        return StreamSupport.stream(array.spliterator(), false)
                .filter(each -> each.path(key).asString().equals(value))
                .findFirst()
                .orElseThrow();
    }

    /** It takes several waves if the machine's own delays hide the backend's queue. */
    private static Observer overloadUntil(Sample sample, Observer learned) {
        sample.node().await("the node learns from an overload", node -> {
            sendWave(sample);
            return learned.isPresent(node);
        });
        return learned;
    }

    /** Sends twice what the backend can serve for 10 s, after some requests that show its usual time. */
    private static void sendWave(Sample sample) throws Exception {
        Callable<WireResponse> request = () -> sample.get(sample.node(), "/work");
        for (int i = 0; i < 10; i++) {
            request.call();
        }
        List<Future<?>> requests = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            requests.add(sample.lab.threads.start(request));
            requests.add(sample.lab.threads.start(request));
            Pace.pause(Duration.ofMillis(50));
        }
        sample.await("the wave ends", node -> requests.stream().allMatch(Future::isDone));
    }
}
