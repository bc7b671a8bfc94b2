package io.millrace.proxy.feature.plugin;

import io.millrace.plugin.EndpointSourceFactory;
import io.millrace.plugin.FilterFactory;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.keys.Loading;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Loads the jars and creates the instances that a configuration needs. A jar that a configuration has used stays loaded
 * until the node stops, so that a rollback finds its code. Threading: any thread but a worker.
 */
@NullMarked
final class PluginLoader {
    private static final Duration CREATE_TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_JARS = 256;

    /** The plug-ins of one configuration. The maps do not change after {@link #load}. */
    record Loaded(Map<Path, PluginJar> jars, Map<PluginUse, PluginInstance> instances) {
        static final Loaded NONE = new Loaded(Map.of(), Map.of());

        private List<PluginInstance> missingIn(Loaded other) {
            return instances.values().stream()
                    .filter(each -> !each.equals(other.instances.get(each.use)))
                    .toList();
        }
    }

    private final List<PluginFactory> supplied;
    private final OpenInstances open = new OpenInstances();
    private final PluginThreads loading = new PluginThreads("loader");
    private final Map<Path, PluginJar> jars = new ConcurrentHashMap<>();
    private final Map<String, PluginThreads> threads = new ConcurrentHashMap<>();
    private final Map<String, PluginStats> stats = new ConcurrentHashMap<>();

    PluginLoader(List<PluginFactory> supplied) {
        this.supplied = supplied;
    }

    /** Keeps what suits of {@code before}. Pass the result to {@link #commit} or {@link #discard}. */
    Loaded load(PluginSpec.Declared declared, Loaded before, Loading problems) {
        Loaded next = new Loaded(new LinkedHashMap<>(), new LinkedHashMap<>());
        Map<String, PluginFactory> factories = new TreeMap<>();
        supplied.forEach(factory -> factories.put(factory.label(), factory));
        try {
            for (FileRef file : declared.jars()) {
                for (PluginFactory factory : factories(file, next, problems)) {
                    PluginFactory other = factories.put(factory.label(), factory);
                    if (other != null) {
                        problems.refuse(
                                file,
                                Refused.printable(file + ": " + factory.label() + " is also in " + other.provider())
                                        + " (expected: each name once)");
                    }
                }
            }
            if (problems.clean()) {
                createAll(declared.uses(), factories, before, next, problems);
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            problems.refuse(new ConfigProblem("plugins", 0, 0, "", "interrupted while loading"));
        }
        return next;
    }

    private List<PluginFactory> factories(FileRef file, Loaded next, Loading problems) throws InterruptedException {
        Path path = file.path().toAbsolutePath().normalize();
        if (next.jars().containsKey(path)) {
            return List.of();
        }
        PluginJar known = jars.get(path);
        if (known != null) {
            next.jars().put(path, known);
            Optional.ofNullable(known.changeWarning()).ifPresent(problems::warn);
            return known.factories();
        }
        if (jars.size() >= MAX_JARS) {
            problems.refuse(
                    file, "this process has loaded " + MAX_JARS + " jars (expected: millrace upgrade, or a restart)");
            return List.of();
        }
        try {
            PluginJar jar = new PluginJar(path);
            next.jars().put(path, jar);
            if (loading.newQueue(1)
                    .call(CREATE_TIMEOUT, () -> PluginThreads.callWith(jar.loader, jar::loadFactories))
                    .isEmpty()) {
                problems.refuse(
                        file,
                        file + " has no plug-in (expected: a class listed in META-INF/services/"
                                + FilterFactory.class.getName() + " or " + EndpointSourceFactory.class.getName() + ")");
            }
            return jar.factories();
        } catch (IOException | PluginFailure e) {
            problems.refuse(
                    file,
                    "cannot load " + file + ": " + e.getMessage()
                            + " (expected: a jar with a plug-in and its libraries)");
            return List.of();
        }
    }

    private void createAll(
            List<PluginUse> uses, Map<String, PluginFactory> factories, Loaded before, Loaded next, Loading problems)
            throws InterruptedException {
        Set<String> failed = new HashSet<>();
        for (PluginUse use : uses) {
            PluginFactory factory = factories.get(use.label());
            PluginInstance known = before.instances().get(use);
            if (factory == null) {
                String expected = factories.isEmpty()
                        ? "its jar under plugins"
                        : Refused.printable(String.join(", ", factories.keySet()));
                problems.refuse(use.origin()
                        .problem("unknown " + use.kind() + " " + Refused.quoted(use.name()) + " (expected: " + expected
                                + ")"));
            } else if (known != null && known.suits(factory)) {
                next.instances().put(use, known);
            } else if (!failed.contains(use.label())) {
                try {
                    create(use, factory, next);
                } catch (PluginFailure failure) {
                    problems.refuse(origin(use, failure).problem(use.label() + ": " + failure.getMessage()));
                    if (failure.reason != PluginFailure.Reason.EXCEPTION) {
                        // Each further use would wait as long.
                        failed.add(use.label());
                    }
                }
            }
        }
    }

    private void create(PluginUse use, PluginFactory factory, Loaded next) throws PluginFailure, InterruptedException {
        PluginInstance instance = new PluginInstance(
                use,
                factory,
                stats.computeIfAbsent(use.label(), unused -> new PluginStats(use)),
                threads.computeIfAbsent(use.label(), unused -> new PluginThreads(use.name())),
                open);
        next.instances().put(use, instance);
        instance.queue.call(CREATE_TIMEOUT, instance::get);
    }

    private static Origin origin(PluginUse use, PluginFailure failure) {
        return failure.getCause() instanceof InstanceContext.BadSetting bad
                ? use.settings().origins().getOrDefault(bad.key, use.origin())
                : use.origin();
    }

    void commit(Loaded before, Loaded next) {
        jars.putAll(next.jars());
        before.missingIn(next).forEach(open::retire);
    }

    void discard(Loaded before, Loaded next) {
        open.closeNow(next.missingIn(before));
        next.jars().values().stream().filter(jar -> !jars.containsValue(jar)).forEach(jar -> jar.close(loading));
    }

    void stop() {
        open.stop();
        threads.values().forEach(PluginThreads::stop);
        jars.values().forEach(jar -> jar.close(loading));
        loading.stop();
    }
}
