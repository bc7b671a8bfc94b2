package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.proxy.config.value.Sha256;
import io.millrace.proxy.feature.plugin.NodePlugins;
import io.millrace.proxy.feature.plugin.PluginUse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The settings of a source. Equal ones keep their source across a reload. */
@NullMarked
sealed interface SourceConfig {
    /** What it looks up, without the server. A stored set is used only for the same text. */
    String describe();

    /** A hash of the settings that decide which endpoints it finds. It is stored, so its form must not change. */
    default String identity() {
        String more = "";
        if (this instanceof OfSrv srv) {
            more = srv.servers().stream().map(Instance::text).toList() + " " + srv.port();
        } else if (this instanceof OfConsul consul) {
            more = consul.server().url() + " " + consul.zoneKey() + " " + consul.port();
        } else if (this instanceof OfKubernetes kubernetes) {
            RegistryServer server = kubernetes.server();
            more = (server == null ? "" : server.url()) + " "
                    + kubernetes.families().name();
        } else if (this instanceof OfPlugin plugin) {
            more = plugin.use().fingerprint();
        }
        return Sha256.hex((describe() + "\n" + more).getBytes(StandardCharsets.UTF_8))
                .substring(0, 16);
    }

    /** Whether a stored set is of the service that it looks up. */
    default boolean canStartWith(StoredSet set) {
        return describe().equals(set.source());
    }

    /** Creates the source, which has its set confirmed at least once in {@code confirmEvery}. */
    EndpointSource open(Duration confirmEvery, RegistryClients clients, NodePlugins plugins);

    /** Whether a restarted server may report old sets, as Consul does while it replays its Raft log. */
    default boolean mayReplay() {
        return this instanceof OfConsul || this instanceof OfSrv;
    }

    /** A YAML or JSON file. */
    record OfFile(Path file) implements SourceConfig {
        @Override
        public String describe() {
            return "file " + file;
        }

        @Override
        public EndpointSource open(Duration confirmEvery, RegistryClients clients, NodePlugins plugins) {
            return new FileSource(file);
        }
    }

    /** The source of a plug-in. */
    record OfPlugin(PluginUse use, Duration interval) implements SourceConfig {
        @Override
        public String describe() {
            return "plugin " + use.name();
        }

        /** Only its settings say what it looks up. */
        @Override
        public boolean canStartWith(StoredSet set) {
            return identity().equals(set.identity());
        }

        @Override
        public EndpointSource open(Duration confirmEvery, RegistryClients clients, NodePlugins plugins) {
            return new PluginSource(plugins, use, Math.min(interval.toNanos(), confirmEvery.toNanos()));
        }
    }

    /** SRV records. A {@code port} replaces theirs. */
    record OfSrv(
            String name,
            List<InetSocketAddress> servers,
            @Nullable Integer port,
            NamePolicy dns) implements SourceConfig {
        @Override
        public String describe() {
            return "srv " + name;
        }

        @Override
        public EndpointSource open(Duration confirmEvery, RegistryClients clients, NodePlugins plugins) {
            return new SrvSource(this, confirmEvery);
        }
    }

    /** A Consul service. A {@code port} replaces the registered ones. */
    record OfConsul(
            RegistryServer server,
            String service,
            @Nullable String tag,
            @Nullable String datacenter,
            String zoneKey,
            @Nullable Integer port)
            implements SourceConfig {
        @Override
        public String describe() {
            return "consul " + (tag == null ? "" : tag + ".") + service
                    + (datacenter == null ? "" : " in " + datacenter);
        }

        @Override
        public EndpointSource open(Duration confirmEvery, RegistryClients clients, NodePlugins plugins) {
            return new ConsulSource(this, confirmEvery, clients);
        }
    }

    /**
     * A Kubernetes Service.
     *
     * @param server null outside a pod, if none is set
     * @param port a name or a number; null for the only one
     */
    record OfKubernetes(
            @Nullable RegistryServer server,
            String namespace,
            String service,
            @Nullable String port,
            NamePolicy.Families families)
            implements SourceConfig {

        @Override
        public String describe() {
            return "kubernetes " + namespace + "/" + service + (port == null ? "" : ":" + port);
        }

        @Override
        public EndpointSource open(Duration confirmEvery, RegistryClients clients, NodePlugins plugins) {
            return server == null
                    ? () -> {
                        throw new IOException(RegistrySpec.NO_SERVER);
                    }
                    : new KubernetesSource(this, server, confirmEvery, clients);
        }
    }
}
