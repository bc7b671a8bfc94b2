package io.millrace.proxy.feature.kubernetes.status;

import io.millrace.proxy.feature.discovery.RegistryClients;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.Port;
import io.millrace.proxy.feature.kubernetes.model.ServicePlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Creates, updates and deletes the Services of Gateways. It acts on what it reads from the API server, because the store may
 * lag or lack objects.
 *
 * <p>Threading: {@link #write} on one thread; all else on any.
 */
@NullMarked
final class ServiceWriter {

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The statuses for missing rights, a full quota and an admission rule. */
    private static final Set<Integer> REFUSED = Set.of(400, 403, 422);

    /** What a pass began with: a plan, and the resource versions of its Services. */
    private record View(ServicePlan plan, List<String> versions) {}

    private final ApiCalls api;
    private final ObjectStore store;
    private final String className;
    private final BooleanSupplier isLeader;
    private final Consumer<Map<GatewayService.Owner, String>> onRefusals;
    private final PrivatePorts privatePorts = new PrivatePorts();
    private volatile @Nullable ServicePlan latest;
    private volatile @Nullable String problem;
    private @Nullable View written;
    private long writtenNanos;
    private boolean settled;

    ServiceWriter(
            ApiCalls api,
            ObjectStore store,
            String className,
            BooleanSupplier isLeader,
            Consumer<Map<GatewayService.Owner, String>> onRefusals) {
        this.api = api;
        this.store = store;
        this.className = className;
        this.isLeader = isLeader;
        this.onRefusals = onRefusals;
    }

    /** Every node calls this, so the next holder of the Lease also knows which ports were in use. */
    void setPlan(@Nullable ServicePlan plan) {
        if (plan != null) {
            plan.existing().forEach(service -> service.privatePorts().values().forEach(privatePorts::markUsed));
        }
        latest = plan;
    }

    @Nullable
    String problem() {
        return problem;
    }

    /** Calls the server only after a change, or to try again. */
    void write(long nowNanos) {
        ServicePlan plan = latest;
        if (plan == null || !isLeader.getAsBoolean()) {
            written = null;
            problem = null;
            onRefusals.accept(Map.of());
            return;
        }
        View view = new View(
                plan,
                Stream.concat(
                                Stream.of(plan.published()),
                                plan.existing().stream().map(GatewayService::key))
                        .flatMap(key -> Stream.ofNullable(store.get(key)))
                        .map(ObjectStore.Stored::resourceVersion)
                        .toList());
        if (view.equals(written) && (settled || nowNanos - writtenNanos < RETRY_NANOS)) {
            return;
        }
        written = view;
        writtenNanos = nowNanos;
        settled = false;
        try {
            new Pass(plan).run();
        } catch (IOException | RuntimeException e) {
            problem = "cannot write the Services of Gateways: " + e.getMessage();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /** One comparison of the plan with a new list of the Services. */
    private final class Pass {
        private final ServicePlan plan;
        private final String collection;
        private final Map<GatewayService.Owner, JsonNode> existing = new LinkedHashMap<>();
        private final Map<GatewayService.Owner, String> refusals = new HashMap<>();

        /** The ports of the pods, once for each use by the file or by one of our Services. */
        private final List<Integer> targets;

        private final Set<Integer> taken = new HashSet<>();
        private JsonNode published = MissingNode.getInstance();

        Pass(ServicePlan plan) throws IOException, InterruptedException {
            this.plan = plan;
            collection = ObjectKind.SERVICE.path(plan.published().namespace());
            targets = new ArrayList<>(plan.reservedPorts());
            for (JsonNode service : api.call("GET", collection, null).path("items")) {
                ObjectKey key = ObjectKey.of(ObjectKind.SERVICE, service);
                GatewayService ours = GatewayService.read(key, service, plan.published());
                if (ours != null) {
                    existing.put(ours.owner(), service);
                    targets.addAll(ours.privatePorts().values());
                } else if (key.equals(plan.published())) {
                    published = service;
                    service.at("/spec/ports")
                            .forEach(each -> Collections.addAll(
                                    targets,
                                    each.path("port").asInt(0),
                                    each.path("targetPort").asInt(0)));
                }
                service.at("/spec/ports")
                        .forEach(each -> taken.add(each.path("targetPort").asInt(0)));
            }
            taken.addAll(targets);
        }

        void run() throws InterruptedException {
            Set<GatewayService.Owner> owners = new LinkedHashSet<>(existing.keySet());
            owners.addAll(plan.wanted().keySet());
            String failure = null;
            boolean done = true;
            for (GatewayService.Owner owner : owners) {
                try {
                    done &= isLeader.getAsBoolean() && reconcile(owner);
                } catch (IOException e) {
                    done = false;
                    int status = e instanceof RegistryClients.StatusException refused ? refused.status() : 0;
                    if (status != ApiCalls.CONFLICT || !existing.containsKey(owner)) {
                        failure = "cannot write the Service of " + owner.key() + ": " + e.getMessage();
                    }
                    if (REFUSED.contains(status)) {
                        refusals.put(
                                owner,
                                "the API server refuses to write its Service (status " + status
                                        + "; see millrace ctl status)");
                    }
                }
            }
            problem = failure;
            settled = done;
            onRefusals.accept(refusals);
        }

        /** Returns false if it must be looked at again, even without a change. */
        private boolean reconcile(GatewayService.Owner owner) throws IOException, InterruptedException {
            JsonNode current = existing.getOrDefault(owner, MissingNode.getInstance());
            String path = collection + "/" + owner.serviceName(plan.published());
            Set<Port> ports = plan.wanted().getOrDefault(owner, Set.of());
            if (current.path("metadata").has("deletionTimestamp")) {
                return true;
            }
            if (!plan.wanted().containsKey(owner) && isGone(owner)) {
                api.call(
                        "DELETE",
                        path,
                        ApiCalls.json(Map.of(
                                "preconditions",
                                Map.of("uid", current.at("/metadata/uid").asString("")))));
                return true;
            }
            if (published.at("/spec/selector").isEmpty()) {
                refusals.put(
                        owner,
                        "cannot write its Service, because " + plan.published() + " is missing or has no selector");
                return false;
            }
            if (current.isMissingNode()
                    && (ports.isEmpty() || existing.size() >= plan.settings().max())) {
                return false;
            }
            var annotations = new InheritedAnnotations(
                    published.at("/metadata/annotations"), plan.settings().skipAnnotations());
            String unknown = annotations.problem();
            if (unknown != null && current.isMissingNode()) {
                refusals.put(owner, "it gets no Service of its own, because " + unknown);
                return true;
            } else if (unknown != null) {
                refusals.put(owner, "its Service may lack a setting or share a load balancer, because " + unknown);
            }
            JsonNode next = new ServiceTemplate(published, annotations)
                    .over(
                            current,
                            owner,
                            mapPorts(owner, current, ports),
                            plan.addresses().get(owner));
            if (current.isMissingNode()) {
                existing.put(owner, api.call("POST", collection, next));
            } else if (!next.equals(current)) {
                api.call("PUT", path, next);
            }
            return plan.wanted().containsKey(owner);
        }

        /** A port keeps its private port, unless something else uses that too. */
        private Map<Port, Integer> mapPorts(GatewayService.Owner owner, JsonNode current, Set<Port> ports)
                throws IOException {
            Map<Port, Integer> before = GatewayService.portsOf(current);
            Map<Port, Integer> mapped = new TreeMap<>();
            for (Port port : ports.isEmpty() ? before.keySet() : ports) {
                int target = before.getOrDefault(port, 0);
                boolean keeps = target >= GatewayService.FIRST_PORT && Collections.frequency(targets, target) == 1;
                mapped.put(
                        port,
                        keeps ? target : privatePorts.take(taken, owner.text().hashCode()));
            }
            return mapped;
        }

        /** Uses a list, because a server that is still starting can respond 404 for a Gateway that exists. */
        private boolean isGone(GatewayService.Owner owner) throws IOException, InterruptedException {
            String path = ObjectKind.GATEWAY.path(owner.key().namespace()) + "?fieldSelector=metadata.name%3D"
                    + owner.key().name();
            return api.call("GET", path, null)
                    .required("items")
                    .valueStream()
                    .noneMatch(gateway -> gateway.at("/metadata/uid")
                                    .asString("")
                                    .equals(owner.uid())
                            && gateway.at("/spec/gatewayClassName").asString("").equals(className));
        }
    }
}
