package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.ingress.ClientAuthHosts;
import io.millrace.proxy.feature.kubernetes.ingress.DroppedIngresses;
import io.millrace.proxy.feature.kubernetes.model.Budget;
import io.millrace.proxy.feature.kubernetes.model.ClosedHosts;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.FileRoutes;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.ServicePlan;
import io.millrace.proxy.feature.kubernetes.model.ServicePool;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import io.millrace.proxy.feature.kubernetes.model.WithheldHeaders;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Adds the contributions of objects to the file's configuration, within its limits. */
@NullMarked
final class ConfigAssembly {

    private static final Comparator<Contribution.RankedRoute> BY_RANK = (one, other) -> one.rank() == other.rank()
            ? other.tieBreak().compareTo(one.tieBreak())
            : Long.compare(other.rank(), one.rank());

    private final Inputs inputs;
    private final DroppedIngresses dropped;
    private final Budget budget;
    private final ClosedHosts closed;
    private final Map<String, List<Contribution.RankedRoute>> routes = new HashMap<>();
    private final ListenerCertificates certificates;
    private final ClientAuthHosts clientAuth;
    private final Map<String, PoolConfig> pools = new LinkedHashMap<>();
    private final Map<String, ObjectKey> servicesByPool = new HashMap<>();

    /** The pools whose algorithm an Ingress has chosen. The oldest that does so decides. */
    private final Set<String> balanced = new HashSet<>();

    private final PassthroughHosts passthrough;
    private final Map<ObjectKey, List<String>> serviceWarnings = new LinkedHashMap<>();
    private final List<Contribution> reports = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    ConfigAssembly(Inputs inputs, Budget budget, HostOwners owners, ClosedHosts closed) {
        this.closed = closed;
        this.budget = budget;
        certificates = new ListenerCertificates(inputs.settings().ingress(), owners);
        clientAuth = new ClientAuthHosts(inputs, owners);
        this.inputs = inputs;
        passthrough = new PassthroughHosts(inputs, owners);
        dropped = new DroppedIngresses(inputs);
        inputs.file().pools().forEach(pool -> pools.put(pool.name(), pool));
    }

    void addDefaultCertificate() {
        ObjectKey secret = inputs.settings().ingress().defaultCertificate();
        try {
            if (secret != null) {
                References.Certificate certificate = References.certificate(inputs, secret, secret);
                certificates.setDefault(certificate);
                if (!certificate.warning().isEmpty()) {
                    warnings.add("default-certificate: " + certificate.warning());
                }
            }
        } catch (UnresolvedException e) {
            warnings.add("default-certificate: " + e.getMessage());
        }
    }

    /** Of routes with one rank, and of certificates for one host, those that are added first win. */
    void add(Contribution contribution) {
        ApiObject object = contribution.object();
        try {
            if (!addPools(contribution)) {
                drop(contribution);
                reports.add(Contribution.report(
                        object,
                        null,
                        List.of("not served, because its namespace has too many routes, pools and endpoints")));
                return;
            }
        } catch (RuntimeException bug) {
            drop(contribution);
            reports.add(Contribution.failed(object, bug));
            return;
        }

        reports.add(contribution.withWarnings(certificates.add(contribution)));
    }

    private void drop(Contribution contribution) {
        dropped.add(contribution);
        contribution.routes().forEach(route -> closed.add(route.listener(), route.tier()));
    }

    /** Returns false, and adds nothing, if the contribution does not fit. */
    private boolean addPools(Contribution contribution) {

        List<PoolConfig> added = new ArrayList<>();
        for (ServicePool pool : contribution.pools()) {
            servicesByPool.put(pool.name(), pool.service());
            boolean setsBalance = pool.keys().containsKey("balance") && balanced.add(pool.name());
            if (setsBalance || !pools.containsKey(pool.name())) {
                ServicePool.Built built =
                        budget.admitPool(inputs, contribution.object().key(), pool);
                if (built == null) {
                    return false;
                }
                added.add(built.pool());
                if (!built.warnings().isEmpty()) {
                    serviceWarnings
                            .computeIfAbsent(pool.service(), unused -> new ArrayList<>())
                            .addAll(built.warnings());
                }
            }
        }
        if (!budget.admitItems(contribution)) {
            return false;
        }
        added.forEach(pool -> pools.put(pool.name(), pool));
        return true;
    }

    void addRoute(Contribution.RankedRoute route) {
        routes.computeIfAbsent(route.listener(), unused -> new ArrayList<>()).add(route);
    }

    Translation finish(List<ListenerConfig> ofGateways, HostRecord hosts, @Nullable ServicePlan services) {
        if (hosts.isFull()) {
            warnings.add("the ConfigMap of hosts has no room for some, so reserve them in kubernetes.ingress.hosts");
        }
        List<ListenerConfig> bare = Stream.concat(inputs.file().listeners().stream(), ofGateways.stream())
                .toList();
        reports.replaceAll(dropped::closeGaps);
        reports.replaceAll(clientAuth::add);
        reports.replaceAll(clientAuth::guardGatewayRoutes);
        reports.replaceAll(new WithheldHeaders(bare)::hideFrom);
        reports.forEach(each -> each.routes().forEach(this::addRoute));
        closed.routes().forEach(this::addRoute);
        passthrough.decide(reports, routes).forEach(this::addRoute);
        serviceWarnings.forEach((service, texts) ->
                reports.add(Contribution.report(Objects.requireNonNull(inputs.object(service)), null, texts)));
        List<ListenerConfig> listeners = bare.stream().map(this::complete).toList();
        return new Translation(
                inputs.file().with(listeners, List.copyOf(pools.values())), reports, warnings, hosts, services);
    }

    private String serviceOf(String pool) {
        ObjectKey service = servicesByPool.get(pool);
        return service == null ? pool : service.namespace() + "/" + service.name();
    }

    /** The file's routes go first, except for a final one without a match, which serves the rest. */
    private ListenerConfig complete(ListenerConfig listener) {
        List<RouteConfig> all = new ArrayList<>(listener.routes());
        List<RouteConfig> ofCluster = routes.getOrDefault(listener.name(), List.of()).stream()
                .sorted(BY_RANK)
                .map(Contribution.RankedRoute::route)
                .toList();
        all.addAll(FileRoutes.beforeCluster(listener).size(), ofCluster);
        return listener.with(
                all,
                listener.tls() == null
                        ? null
                        : listener.tls().withHosts(certificates.of(listener), clientAuth.of(listener)),
                passthrough.on(listener),
                listener.loginHeaders().withTenants(ofCluster, this::serviceOf));
    }
}
