package io.millrace.proxy.feature.plugin;

import static java.util.Objects.requireNonNull;

import io.millrace.plugin.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.tls.keys.Loading;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The plug-ins of a node. Nothing runs while the configuration has none. */
@NullMarked
public final class NodePlugins implements FeaturePart {
    private static final Logger LOG = LoggerFactory.getLogger(NodePlugins.class);

    private final PluginLoader loader;
    /** Those of the active configuration, or of the one that is being prepared. */
    private volatile PluginLoader.Loaded loaded = PluginLoader.Loaded.NONE;

    NodePlugins(List<PluginFactory> supplied) {
        loader = new PluginLoader(supplied);
    }

    private PluginLoader.Loaded load(Config config, PluginLoader.Loaded before, Loading problems) {
        PluginSpec.Declared declared = config.find(PluginSpec.Declared.class);
        return declared == null ? PluginLoader.Loaded.NONE : loader.load(declared, before, problems);
    }

    /** Creates what a reload would create, and closes it again. */
    void check(Config config, Loading files) {
        PluginLoader.Loaded before = loaded;
        Loading problems = new Loading();
        loader.discard(before, load(config, before, problems));
        files.add(problems);
    }

    @Override
    public Prepared<Void> prepare(Config config) throws ConfigChangeException {
        PluginLoader.Loaded before = loaded;
        Loading problems = new Loading();
        PluginLoader.Loaded next = load(config, before, problems);
        if (!problems.clean()) {
            loader.discard(before, next);
            throw new ConfigChangeException(problems.problems());
        }
        problems.warnings().forEach(warning -> LOG.warn("{}", warning));
        loaded = next;
        return new Prepared<>(null, () -> loader.commit(before, next), () -> {
            loaded = before;
            loader.discard(before, next);
        });
    }

    PluginInstance filter(PluginUse use) {
        return requireNonNull(loaded.instances().get(use));
    }

    /** Calls a source and waits for it. Returns null if a reload is removing it. */
    public @Nullable List<Endpoint> endpoints(PluginUse use) throws IOException, InterruptedException {
        PluginInstance source = loaded.instances().get(use);
        if (source == null) {
            return null;
        }
        source.enter();
        try {
            return source.queue.call(
                    use.timeout(),
                    () -> List.copyOf(requireNonNull(
                            PluginThreads.callWith(
                                    source.factory.loader(), ((PluginFactory.Source) source.get()).code()::endpoints),
                            "endpoints returned null")));
        } catch (PluginFailure failure) {
            source.stats.onFailure("pool " + use.pool(), failure);
            throw new IOException(failure.getMessage(), failure);
        } finally {
            source.leave();
        }
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        Map<Object, Consumer<Registration>> groups = new HashMap<>();
        loaded.instances().values().stream()
                .map(each -> each.stats)
                .distinct()
                .forEach(stats -> stats.addMetrics(groups));
        return groups;
    }

    PluginStatusMember.@Nullable PluginsReport report() {
        PluginLoader.Loaded now = loaded;
        if (now.equals(PluginLoader.Loaded.NONE)) {
            return null;
        }
        Stream<String> changed =
                now.jars().values().stream().map(PluginJar::changeWarning).filter(Objects::nonNull);
        Stream<String> blocking = now.instances().values().stream()
                .filter(each -> each.blocking.blocks(NanoClock.now()))
                .map(each -> each.use.label() + " declares that it never blocks, but takes over "
                        + BlockingWatch.SLOW_MILLIS + " ms; it runs on its own threads for now");
        Map<String, List<PluginInstance>> byLabel = now.instances().values().stream()
                .collect(Collectors.groupingBy(each -> each.use.label(), TreeMap::new, Collectors.toList()));
        return new PluginStatusMember.PluginsReport(
                byLabel.values().stream()
                        .map(all -> all.get(0).stats.report(all.get(0).factory.provider(), all.size()))
                        .toList(),
                Stream.concat(changed, blocking).distinct().toList());
    }

    @Override
    public void onStopped() {
        loader.stop();
    }
}
