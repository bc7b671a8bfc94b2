package io.millrace.proxy.egress;

import io.millrace.proxy.config.LinkConfig;
import io.millrace.proxy.loop.Worker;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** All links of a node. Threading: any thread reads; one thread at a time configures. */
@NullMarked
public final class Links {
    private final List<Worker> workers;
    private volatile Map<String, Link> byName = Map.of();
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
        byName = next;
    }

    /** In the order of the file. */
    public List<Link> all() {
        return List.copyOf(byName.values());
    }

    public @Nullable Link named(String name) {
        return byName.get(name);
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
