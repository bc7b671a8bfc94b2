package io.millrace.proxy.net.egress;

import io.millrace.proxy.config.LinkConfig;
import io.millrace.proxy.net.loop.Worker;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** All links of a node. Threading: any thread reads; one thread at a time configures. */
@NullMarked
public final class Links {
    private final List<Worker> workers;
    private volatile Map<String, Link> byName = Map.of();
    private volatile Map<InetAddress, SourcePorts> portsBySource = Map.of();
    private final AtomicLong firstTurn = new AtomicLong();
    private volatile LinkListener listener = (endpoint, link, reason) -> {};

    public Links(List<Worker> workers) {
        this.workers = workers;
    }

    /** Applies a configuration. The {@link EndpointLinks} must be configured afterwards. */
    public void configure(List<LinkConfig> configs) {
        Map<String, Link> next = new LinkedHashMap<>();
        for (LinkConfig config : configs) {
            Link known = byName.get(config.name());
            Link link = known == null ? new Link(config, workers.size()) : known;
            link.configure(config);
            next.put(config.name(), link);
        }
        Map<InetAddress, SourcePorts> knownPorts = portsBySource;
        Map<InetAddress, SourcePorts> ports = new LinkedHashMap<>();
        configs.stream()
                .flatMap(config -> config.sources().stream())
                .map(LinkConfig.Setting::value)
                .forEach(source -> ports.putIfAbsent(source, knownPorts.getOrDefault(source, new SourcePorts(source))));
        portsBySource = ports;
        byName = next;
    }

    /** In the order of the file. */
    public List<Link> all() {
        return List.copyOf(byName.values());
    }

    public @Nullable Link named(String name) {
        return byName.get(name);
    }

    /** The port use of each source address of {@code link}. */
    public List<SourcePorts> ports(Link link) {
        return link.config().sources().stream()
                .map(source -> portsBySource.get(source.value()))
                .filter(Objects::nonNull)
                .toList();
    }

    List<LinkPath.Source> sources(Link link, InetAddress destination) {
        return link.bindings(destination).stream()
                .map(binding -> new LinkPath.Source(
                        binding, binding.source() == null ? null : portsBySource.get(binding.source())))
                .toList();
    }

    long nextFirstTurn() {
        return firstTurn.getAndIncrement();
    }

    public void listener(LinkListener next) {
        listener = next;
    }

    LinkListener listener() {
        return listener;
    }

    List<Worker> workers() {
        return workers;
    }
}
