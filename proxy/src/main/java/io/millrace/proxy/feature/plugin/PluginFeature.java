package io.millrace.proxy.feature.plugin;

import io.millrace.plugin.EndpointSourceFactory;
import io.millrace.plugin.FilterFactory;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.net.tls.keys.Loading;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Plug-ins on a node. {@link FiltersSpec} and discovery put them to use. */
@NullMarked
public final class PluginFeature implements Feature {
    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.TOP_LEVEL ? List.of(PluginSpec.JARS) : List.of();
    }

    @Override
    public @Nullable Record build(Values root, Reading reading) {
        return PluginSpec.build(root, reading);
    }

    @Override
    public void checkFiles(Config config, Loading files) {
        NodePlugins plugins = new NodePlugins(List.of());
        plugins.check(config, files);
        plugins.onStopped();
    }

    @Override
    public void checkFiles(Config config, Loading files, NodeContext node) {
        node.part(NodePlugins.class).check(config, files);
    }

    @Override
    public List<String> summary(Config config) {
        PluginSpec.Declared declared = config.find(PluginSpec.Declared.class);
        return declared == null
                ? List.of()
                : List.of("plug-in jars " + declared.jars().size());
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodePlugins(PluginFactory.of(
                node.supplied(FilterFactory.class),
                node.supplied(EndpointSourceFactory.class),
                "the embedding program"));
    }

    @Override
    public StatusMember<?> statusMember() {
        return new PluginStatusMember();
    }
}
