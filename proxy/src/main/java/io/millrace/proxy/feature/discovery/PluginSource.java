package io.millrace.proxy.feature.discovery;

import io.millrace.plugin.Endpoint;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.feature.plugin.NodePlugins;
import io.millrace.proxy.feature.plugin.PluginUse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Polls the endpoint source of a plug-in. */
@NullMarked
record PluginSource(NodePlugins plugins, PluginUse use, long pauseNanos) implements EndpointSource {
    @Override
    public @Nullable List<Instance> next() throws IOException, InterruptedException {
        List<Endpoint> found = plugins.endpoints(use);
        if (found == null) {
            return null;
        }
        EndpointSource.requireWithinLimit(found.size());
        List<Instance> instances = new ArrayList<>();
        for (Endpoint each : found) {
            InetSocketAddress address = Instance.address(each.address());
            if (address == null) {
                throw new IOException("invalid endpoint " + Refused.quoted(each.address()) + " (expected: HOST:PORT)");
            }
            instances.add(Instance.of(
                    address,
                    each.weight(),
                    each.zone(),
                    each.draining() ? Instance.State.DRAINING : Instance.State.READY));
        }
        return instances;
    }
}
