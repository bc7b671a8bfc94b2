package io.millrace.proxy.feature.plugin;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Uncached;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys {@code plugins}, {@code filters} and {@code discovery.plugin}. */
@NullMarked
public final class PluginSpec {
    /** The jars of a configuration, and its filters and sources. */
    record Declared(List<FileRef> jars, List<PluginUse> uses) {}

    private static final Key<String> NAME =
            Key.required("name", new Uncached<>(Scalars.name("a plug-in")), "The name that its factory returns");
    private static final Key<PluginSettings> SETTINGS = Key.optional(
            "settings", new PluginSettings.Type(), "none", "Passed to the plug-in. The admin API hides their values");
    private static final Key<Duration> FILTER_TIMEOUT = Key.withDefault(
            "timeout",
            Scalars.duration("10ms", "5m"),
            "5s",
            "Time for one call, including its wait for a thread. The client then gets 500");
    private static final Key<Integer> THREADS =
            Key.withDefault("threads", Scalars.whole(1, 256), "32", "Calls of a blocking filter that run at one time");
    private static final Key<List<Located<String>>> EDITS_HEADERS = Key.optional(
            "edits-headers",
            ListType.of(
                    "header names",
                    Scalars.text("a header name without *, such as X-Tenant", 64, "[A-Za-z0-9_.-]+", text -> text),
                    0,
                    200),
            "any",
            "Request headers that a listener's filter sets or removes. Kubernetes objects cannot match on them,"
                    + " and a route with filters: off removes them");
    private static final Key<Duration> SOURCE_TIMEOUT = Key.withDefault(
            "timeout", Scalars.duration("10ms", "5m"), "10s", "Time for one call. The source is then interrupted");
    public static final Key<Duration> INTERVAL = Key.withDefault(
            "interval",
            Scalars.duration("100ms", "5m"),
            "1s",
            "Pause between calls; at most a third of stale-after is used");

    static final Key<List<Located<FileRef>>> JARS = Key.optional(
            "plugins",
            ListType.of("jar files", new FileType(), 0, 64),
            "none",
            "Jars with filters and endpoint sources. They run with all rights of the process");
    static final Key<List<Located<Values>>> FILTERS = Key.optional(
            "filters",
            ListType.of(
                    "filters",
                    new ShortForm<>(new Section(List.of(NAME, SETTINGS, FILTER_TIMEOUT, THREADS, EDITS_HEADERS)), NAME),
                    1,
                    16),
            "off",
            "Filters of plug-ins, in their order. On a route, off skips the listener's (http only)");
    public static final Key<Values> SOURCE = Key.optional(
            "plugin",
            new ShortForm<>(new Section(List.of(NAME, SETTINGS, INTERVAL, SOURCE_TIMEOUT)), NAME),
            "none",
            "The endpoint source of a plug-in");

    private PluginSpec() {}

    /** Null for a configuration without plug-ins. */
    static @Nullable Declared build(Values root, Reading reading) {
        Set<PluginUse> uses = new LinkedHashSet<>();
        for (Located<Values> listener : root.items(ConfigSpec.LISTENERS)) {
            uses.addAll(filters(listener.value().items(FILTERS)));
            for (Located<Values> route : ConfigSpec.routesWithPolicies(root, listener.value(), reading)) {
                uses.addAll(filters(route.value().items(FILTERS)));
            }
        }
        String path = "discovery." + SOURCE.name();
        for (Located<Values> pool : root.items(ConfigSpec.POOLS)) {
            Located<?> source = pool.value().at(path);
            if (source != null && source.value() instanceof Values keys) {
                uses.add(source(pool.value().of(PoolSpec.NAME), keys));
            }
        }
        List<FileRef> jars = root.items(JARS).stream().map(Located::value).toList();
        return jars.isEmpty() && uses.isEmpty() ? null : new Declared(jars, List.copyOf(uses));
    }

    static List<PluginUse> filters(List<Located<Values>> items) {
        return items.stream()
                .map(Located::value)
                .map(keys -> use(keys, null, keys.of(FILTER_TIMEOUT), keys.of(THREADS)))
                .toList();
    }

    static List<String> editedHeaders(List<Located<Values>> items) {
        return items.stream()
                .flatMap(item -> item.value().items(EDITS_HEADERS).stream())
                .map(Located::value)
                .toList();
    }

    static boolean mayEditAnyHeader(List<Located<Values>> items) {
        return items.stream().anyMatch(item -> !item.value().says(EDITS_HEADERS));
    }

    public static PluginUse source(String pool, Values keys) {
        return use(keys, pool, keys.of(SOURCE_TIMEOUT), 1);
    }

    private static PluginUse use(Values keys, @Nullable String pool, Duration timeout, int threads) {
        Spot spot = keys.located(NAME).spot();
        Origin origin =
                new Origin(spot.file(), spot.line(), spot.column(), spot.path().replaceFirst("\\.name$", ""));
        return new PluginUse(
                keys.of(NAME),
                pool,
                Objects.requireNonNullElse(keys.of(SETTINGS), PluginSettings.NONE),
                timeout,
                threads,
                origin);
    }
}
