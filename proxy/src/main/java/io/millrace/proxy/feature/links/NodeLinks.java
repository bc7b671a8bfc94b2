package io.millrace.proxy.feature.links;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.egress.EndpointLinks;
import io.millrace.proxy.net.egress.Links;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The links of a node. Preparing checks that this machine can use them; {@link #onPools} gives them to the endpoints. */
@NullMarked
public final class NodeLinks implements FeaturePart, UpgradePart {
    private static final Logger LOG = LoggerFactory.getLogger(NodeLinks.class);

    private static final StateMessage<LinkHealth.SavedHealth> STATE =
            new StateMessage<>("links/1", LinkHealth.SavedHealth.class);

    private final List<Worker> workers;
    private final Links links;
    private final LinkHealth health;
    private final LinkDrains drains;
    private boolean hasLinks;

    NodeLinks(NodeContext node) {
        workers = node.workers().all();
        links = new Links(workers);
        health = new LinkHealth(node.health(), links);
        drains = new LinkDrains(node.decisions().store(), health);
        if (!LinksFeature.linksOf(node.active().config()).isEmpty()) {
            STATE.take(node.inheritance(), health::inherit);
        }
    }

    public Links links() {
        return links;
    }

    public LinkHealth health() {
        return health;
    }

    LinkDrains drains() {
        return drains;
    }

    @Override
    public Prepared<Void> prepare(Config next) throws ConfigChangeException {
        List<ConfigProblem> problems = LinkPreflight.problems(LinksFeature.linksOf(next));
        if (!problems.isEmpty()) {
            throw new ConfigChangeException(problems);
        }
        return Prepared.onCommit(() -> PortBudget.warnings(next).forEach(warning -> LOG.warn("{}", warning)));
    }

    @Override
    public void onPools(Config config, Pools pools) {
        links.configure(LinksFeature.linksOf(config));
        boolean hadLinks = hasLinks;
        hasLinks = !LinksFeature.linksOf(config).isEmpty();
        if (!hasLinks && !hadLinks) {
            return;
        }
        for (Pool pool : pools.all()) {
            Map<String, ViaConfig> viaByZone =
                    pool.config().zones().stream().collect(Collectors.toMap(ZoneConfig::name, ZoneConfig::via));
            for (Endpoint endpoint : pool.endpoints()) {
                attach(
                        pool,
                        endpoint,
                        viaByZone.getOrDefault(endpoint.identity().zone(), ViaConfig.NONE));
            }
        }
    }

    private void attach(Pool pool, Endpoint endpoint, ViaConfig via) {
        EndpointLinks known = endpoint.linksOrNull();
        if (known == null && via.isEmpty()) {
            return;
        }
        EndpointLinks next = known == null ? new EndpointLinks(links, endpoint.address()) : known;
        next.closeOnDown(pool.config().connections().closeOnDown());
        next.configure(via);
        endpoint.links(via.isEmpty() ? null : next);
        if (known == null && endpoint.connections().sum() > 0) {
            workers.forEach(worker -> worker.execute(() -> endpoint.closeIdle(worker)));
        }
    }

    /** The successor probes the links from its start, so it sees later changes by itself. */
    @Override
    public void offer(TransferSink successor) throws IOException {
        LinkHealth.SavedHealth saved = health.save();
        if (saved != null) {
            successor.send(STATE.of(saved));
        }
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        Map<Object, Consumer<Registration>> groups = LinkHealthMetrics.of(health);
        groups.putAll(EgressMetrics.of(links));
        return groups;
    }
}
