package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.egress.EndpointLinks;
import io.millrace.proxy.egress.LinkPreflight;
import io.millrace.proxy.egress.Links;
import io.millrace.proxy.loop.Worker;
import io.millrace.proxy.pool.Pool;
import io.millrace.proxy.pool.Pools;
import io.millrace.proxy.upstream.Endpoint;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The links of a node. Preparing checks that this machine can use them; {@link #attach} gives them to the endpoints. */
@NullMarked
final class NodeLinks implements NodePart<Links> {
    private final Links links;

    NodeLinks(List<Worker> workers) {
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
        return new Prepared<>(links, () -> {}, () -> {});
    }

    /** Applies a prepared configuration. Call it before health checks or workers see {@code pools}. */
    void attach(Config config, Pools pools) {
        links.configure(config.links());
        for (Pool pool : pools.all()) {
            Map<String, ViaConfig> viaByZone =
                    pool.config().zones().stream().collect(Collectors.toMap(ZoneConfig::name, ZoneConfig::via));
            for (Endpoint endpoint : pool.endpoints()) {
                attach(endpoint, viaByZone.getOrDefault(endpoint.identity().zone(), ViaConfig.NONE));
            }
        }
    }

    private void attach(Endpoint endpoint, ViaConfig via) {
        EndpointLinks known = endpoint.linksOrNull();
        if (known == null && via.isEmpty()) {
            return;
        }
        EndpointLinks next = known == null ? new EndpointLinks(links, endpoint.address()) : known;
        next.configure(via);
        endpoint.links(via.isEmpty() ? null : next);
    }

    @Override
    public void close() {}
}
