package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.feature.kubernetes.model.Budget;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Machine;
import io.millrace.proxy.feature.kubernetes.model.ServicePlan;
import io.millrace.proxy.feature.kubernetes.status.ApiCalls;
import io.millrace.proxy.testing.TestNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Translates objects without a node or a server. */
public final class TestCluster {

    private Machine machine = new Machine(Set.of(IpLiteral.parseOrNull("10.9.9.9")), Map.of(), Map.of());

    private static final long AMPLE_BYTES = 1 << 30;

    private final ObjectStore store;
    private final Map<ObjectKey, Integer> ages = new HashMap<>();
    private Inputs inputs;
    private final Map<ObjectKey, ObjectNode> objects = new LinkedHashMap<>();
    private final long maxBytes;
    private int created;
    private Translation latest;
    private Budget latestBudget;
    private final Map<Long, Budget> budgets = new HashMap<>();

    /** The file has the Ingress listeners web and secure on ports 80 and 443, and these further keys in {@code kubernetes}. */
    public TestCluster(String keys) {
        this(keys, "");
    }

    public TestCluster(String keys, String ingressKeys) {
        this(keys, ingressKeys, 1 << 26);
    }

    public TestCluster(String keys, String ingressKeys, long maxBytes) {
        this(maxBytes, TestNode.config(1, """
                admin: { bind: "127.0.0.1:9900" }
                listeners: [ { name: web, bind: ":80", protocol: http }, { name: secure, bind: ":443", protocol: https } ]
                pools: [ { name: shop.internal.80, endpoints: 10.0.0.1:80 } ]
                kubernetes: { server: "http://127.0.0.1:1", ingress: { listeners: [ web, secure ], %s }, %s }
                """.formatted(ingressKeys, keys)));
    }

    private TestCluster(long maxBytes, Config file) {
        this.maxBytes = maxBytes;
        store = new ObjectStore(maxBytes, "millrace");
        inputs = new Inputs(store, file);
    }

    /** A new node, which gets the same objects in a random order. */
    TestCluster restarted(Random random) {
        TestCluster next = new TestCluster(maxBytes, inputs.file());
        next.ages.putAll(ages);
        next.created = created;
        List<ObjectKey> keys = new ArrayList<>(objects.keySet());
        Collections.shuffle(keys, random);
        keys.forEach(key -> next.put(key, objects.get(key)));
        return next;
    }

    public void reload(String file) {
        inputs = inputs.withFile(TestNode.config(1, file));
    }

    private void put(ObjectKey key, ObjectNode object) {
        objects.put(key, object);
        store.put(key.kind(), object);
    }

    public TestCluster apply(String... manifests) {
        for (String manifest : manifests) {
            ObjectNode object = Manifests.parse(manifest);
            ObjectKey key = Manifests.keyOf(object);
            ages.putIfAbsent(key, created++);
            JsonNode before = objects.get(key);
            object.withObject("/metadata")
                    .put(
                            "creationTimestamp",
                            Instant.ofEpochSecond(ages.get(key)).toString())
                    .put(
                            "generation",
                            before == null
                                    ? 1
                                    : before.at("/metadata/generation").asInt()
                                            + (before.path("spec").equals(object.path("spec")) ? 0 : 1));
            put(key, object);
        }
        return this;
    }

    public void delete(String manifest) {
        ObjectKey key = Manifests.keyOf(Manifests.parse(manifest));
        objects.remove(key);
        ages.remove(key);
        store.remove(key);
    }

    /** As after a failed watch of BackendTLSPolicies. */
    void setPoliciesUnknown(boolean isUnknown) {
        store.setUnknown(ObjectKind.BACKEND_TLS_POLICY, isUnknown);
    }

    Translation translate() {
        return translateWithin(AMPLE_BYTES);
    }

    Translation translateWithin(long bytes) {
        return translateWithin(budgets.computeIfAbsent(bytes, unused -> budget(bytes)));
    }

    Translation translateWithin(Budget budget) {
        Translation result = translateOnce(budget);
        while (!store.isComplete()) {
            for (ObjectKind kind : ObjectKind.values()) {
                if (store.wantsList(kind)) {
                    store.beginList(kind);
                    objects.keySet().stream()
                            .filter(key -> key.kind() == kind)
                            .forEach(key -> store.put(kind, objects.get(key)));
                    store.endList(kind);
                }
            }
            result = translateOnce(budget);
        }
        return result;
    }

    private Translation translateOnce(Budget budget) {
        latest = Translation.after(budget.equals(latestBudget) ? latest : null, inputs, machine, budget);
        latestBudget = budget;
        return latest;
    }

    private static Budget budget(long bytes) {
        return new Budget(new Budget.Limits(bytes, bytes, bytes, 100_000));
    }

    Translation translateAfresh() {
        return Translation.of(new Inputs(store, inputs.file()), machine, budget(AMPLE_BYTES));
    }

    public ServicePlan servicePlan() {
        return translate().services();
    }

    public void setServiceRefusals(Map<GatewayService.Owner, String> refusals) {
        machine = new Machine(machine.addresses(), Map.of(), refusals);
    }

    public HostRecord hostRecord() {
        return translate().hosts();
    }

    /** Does what the holder of the Lease would. */
    public TestCluster recordHosts() {
        return storeHosts(hostRecord().wanted());
    }

    public TestCluster storeHosts(String text) {
        ObjectKey key = HostRecord.key(inputs.settings());
        ObjectNode object = Manifests.parse(Manifests.object("ConfigMap", key.namespace() + "/" + key.name(), ""));
        object.putObject("data").put(HostRecord.DATA_KEY, text);
        put(key, object);
        return this;
    }

    public Config config() {
        return translate().config();
    }

    public ListenerConfig listener(String name) {
        return config().listeners().stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Without the route for /healthz, which no object adds. */
    public List<RouteConfig> routes(String listener) {
        return listener(listener).routes().stream()
                .filter(route -> !route.label().equals("kubernetes.healthz"))
                .toList();
    }

    public List<String> warnings() {
        return translate().allWarnings().toList();
    }

    /** What would be written over the status in this manifest. */
    public JsonNode status(String manifest) {
        JsonNode object = Manifests.parse(manifest);
        return ApiCalls.json(translate().reports().stream()
                .filter(each -> each.object().key().equals(Manifests.keyOf(object)))
                .findFirst()
                .orElseThrow()
                .status()
                .over(object.path("status"), "now"));
    }

    /** A store in which every Service is in use. */
    static ObjectStore storeInUse(long maxBytes) {
        ObjectStore store = new ObjectStore(maxBytes, "millrace");
        store.readBy(object -> true);
        return store;
    }
}
