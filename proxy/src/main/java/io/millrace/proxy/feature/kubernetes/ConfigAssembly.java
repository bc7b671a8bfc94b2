package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.NamespaceQuota;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.ingress.DroppedIngresses;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.ServicePool;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import io.millrace.proxy.net.tls.KeyedChain;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Adds the contributions of objects to the file's configuration, within its limits. */
@NullMarked
final class ConfigAssembly {

    /** Routes, certificates, pools and endpoints together. */
    private static final int MAX_ITEMS = 100_000;

    /** For all pools and their endpoints. */
    static final long TOTAL_POOL_BYTES = Runtime.getRuntime().maxMemory() / 3 * 2;

    private static final long POOL_BYTES = 8 << 10;
    private static final long ENDPOINT_BYTES = 4 << 10;

    /** A pool that is not served still has its configuration in {@link Inputs}, which is this many times smaller. */
    private static final long UNSERVED_DIVISOR = 16;

    private static final Comparator<Contribution.RankedRoute> BY_RANK =
            (one, other) -> Long.compare(other.rank(), one.rank());

    private final Inputs inputs;
    private final DroppedIngresses dropped;
    private final NamespaceQuota quota = new NamespaceQuota(MAX_ITEMS);
    private final NamespaceQuota poolMemory;
    private final Map<String, List<Contribution.RankedRoute>> routes = new HashMap<>();
    private final Map<String, List<HostCertificate>> certificates = new HashMap<>();
    private final Map<String, PoolConfig> pools = new LinkedHashMap<>();
    private final Map<ObjectKey, List<String>> serviceWarnings = new LinkedHashMap<>();
    private final List<Contribution> reports = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    ConfigAssembly(Inputs inputs, long poolBytes) {
        this.poolMemory = new NamespaceQuota(poolBytes);
        this.inputs = inputs;
        dropped = new DroppedIngresses(inputs);
        inputs.file().pools().forEach(pool -> pools.put(pool.name(), pool));
    }

    void addDefaultCertificate() {
        ObjectKey secret = inputs.settings().ingress().defaultCertificate();
        try {
            if (secret != null) {
                KeyedChain chain = References.certificate(inputs, secret, secret);
                inputs.ingressListeners()
                        .forEach(listener ->
                                addCertificate(new Contribution.ListenerCertificate(listener.name(), null, chain)));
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
                dropped.add(contribution);
                reports.add(Contribution.report(
                        object,
                        null,
                        List.of("not served, because its namespace has too many routes, pools and endpoints")));
                return;
            }
        } catch (RuntimeException bug) {
            dropped.add(contribution);
            reports.add(Contribution.failed(object, bug));
            return;
        }

        contribution.certificates().forEach(this::addCertificate);
        reports.add(contribution);
    }

    /** Returns false, and adds nothing, if the contribution does not fit. */
    private boolean addPools(Contribution contribution) {
        String namespace = contribution.object().key().namespace();
        long bytes = 0;
        long items = (long) contribution.routes().size()
                + contribution.certificates().size();
        List<PoolConfig> added = new ArrayList<>();
        for (ServicePool pool : contribution.pools()) {
            if (!pools.containsKey(pool.name())) {
                bytes += POOL_BYTES;
                if (!poolMemory.fits(namespace, bytes)) {
                    break;
                }
                ServicePool.Built built = inputs.get(pool);
                bytes += ENDPOINT_BYTES * built.endpoints();
                items += 1 + built.endpoints();
                added.add(built.pool());
                if (!built.warnings().isEmpty()) {
                    serviceWarnings
                            .computeIfAbsent(pool.service(), unused -> new ArrayList<>())
                            .addAll(built.warnings());
                }
            }
        }
        if (!poolMemory.fits(namespace, bytes) || !quota.take(namespace, items)) {
            poolMemory.charge(namespace, added.isEmpty() ? 0 : bytes / UNSERVED_DIVISOR);
            return false;
        }
        poolMemory.charge(namespace, bytes);
        added.forEach(pool -> pools.put(pool.name(), pool));
        return true;
    }

    void addRoute(Contribution.RankedRoute route) {
        routes.computeIfAbsent(route.listener(), unused -> new ArrayList<>()).add(route);
    }

    private void addCertificate(Contribution.ListenerCertificate each) {
        certificates
                .computeIfAbsent(each.listener(), unused -> new ArrayList<>())
                .add(
                        each.chain() == null
                                ? HostCertificate.noWildcard(Objects.requireNonNull(each.host()))
                                : new HostCertificate(
                                        each.host(),
                                        each.chain().chain(),
                                        each.chain().key()));
    }

    Translation finish(List<ListenerConfig> ofGateways) {
        reports.replaceAll(dropped::closeGaps);
        reports.forEach(each -> each.routes().forEach(this::addRoute));
        serviceWarnings.forEach((service, texts) ->
                reports.add(Contribution.report(Objects.requireNonNull(inputs.object(service)), null, texts)));
        List<ListenerConfig> listeners = Stream.concat(inputs.file().listeners().stream(), ofGateways.stream())
                .map(this::complete)
                .toList();
        return new Translation(inputs.file().with(listeners, List.copyOf(pools.values())), reports, warnings);
    }

    /** The file's routes go first, except for a final one without a match, which serves the rest. */
    private ListenerConfig complete(ListenerConfig listener) {
        List<RouteConfig> all = new ArrayList<>(listener.routes());
        boolean hasFallback =
                !all.isEmpty() && all.get(all.size() - 1).match().label().isEmpty();
        all.addAll(
                all.size() - (hasFallback ? 1 : 0),
                routes.getOrDefault(listener.name(), List.of()).stream()
                        .sorted(BY_RANK)
                        .map(Contribution.RankedRoute::route)
                        .toList());
        List<HostCertificate> own = certificates.get(listener.name());
        return listener.with(
                all,
                own == null || listener.tls() == null
                        ? listener.tls()
                        : listener.tls().withHostCertificates(own));
    }
}
