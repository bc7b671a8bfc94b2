package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.net.egress.EndpointLinks;
import io.millrace.proxy.net.egress.LinkPreflight;
import io.millrace.proxy.net.egress.Links;
import io.millrace.proxy.net.egress.PortBudget;
import io.millrace.proxy.net.loop.Worker;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The links of a node. Preparing checks that this machine can use them; {@link #attach} gives them to the endpoints. */
@NullMarked
final class NodeLinks implements NodePart<Links> {
    private static final Logger LOG = LoggerFactory.getLogger(NodeLinks.class);

    private final List<Worker> workers;
    private final Links links;

    NodeLinks(List<Worker> workers) {
        this.workers = workers;
        links = new Links(workers);
    }

    Links links() {
        return links;
    }

    @Override
    public Prepared<Links> prepare(Config next) throws NodeReloadException {
        List<ConfigProblem> problems = LinkPreflight.problems(next.links());
        if (!problems.isEmpty()) {
            throw new NodeReloadException(problems);
        }
        return new Prepared<>(
                links, () -> PortBudget.warnings(next).forEach(warning -> LOG.warn("{}", warning)), () -> {});
    }

    /** Applies a prepared configuration. Call it before health checks or workers see {@code pools}. */
    void attach(Config config, Pools pools) {
        links.configure(config.links());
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

    @Override
    public void close() {}
}
