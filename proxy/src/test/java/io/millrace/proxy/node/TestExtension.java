package io.millrace.proxy.node;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.ConfigExtension;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.testing.TestNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Adds the listeners, routes and pools of a second configuration to those of a node's file. */
final class TestExtension implements FeaturePart, ConfigExtension {
    private final Node node;
    private Config added;

    TestExtension(Node node) {
        this.node = node;
        added = node.inForce().config().with(List.of(), List.of());
        ((NodeFeatures) node.context()).all().add(this);
    }

    void add(String text) throws ConfigChangeException {
        add(TestNode.config(1, text));
    }

    void add(Config next) throws ConfigChangeException {
        added = next;
        node.context().refreshConfig();
    }

    @Override
    public Prepared<Config> extend(Config file) {
        Map<String, ListenerConfig> listeners = new LinkedHashMap<>();
        for (ListenerConfig each : both(file.listeners(), added.listeners())) {
            listeners.merge(each.name(), each, (own, more) -> own.with(both(own.routes(), more.routes()), own.tls()));
        }
        return new Prepared<>(
                file.with(List.copyOf(listeners.values()), both(file.pools(), added.pools())), () -> {}, () -> {});
    }

    private static <T> List<T> both(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
