package io.millrace.proxy.feature.cache;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Route;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The node's side of the cache: its size, status and purging. {@link CacheSpec} turns it on for a route. */
@NullMarked
public final class CacheFeature implements Feature {

    /** The configured size; 0 for the default. */
    record Size(long bytes) {}

    private static final Key<Long> SIZE = Key.withDefault(
            "size",
            Scalars.autoOrSize("1MiB", "1024GiB"),
            "auto",
            "Memory for all cached responses; one may take an eighth. auto is 256MiB, or a quarter of the maximum heap if"
                    + " that is less");

    private static final Key<Values> CACHE = Key.optional(
            "cache", new Section(List.of(SIZE)), "the default size", "The store of all routes that have a cache");

    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.TOP_LEVEL ? List.of(CACHE) : List.of();
    }

    @Override
    public Record build(Values root, Reading reading) {
        Values cache = root.of(CACHE);
        return new Size(cache == null ? 0 : cache.of(SIZE));
    }

    @Override
    public List<String> summary(Config config) {
        int routes = RouteIds.of(config).size();
        return routes == 0 ? List.of() : List.of("cached routes " + routes);
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodeCache(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return List.of(PurgeRoute.of(node));
    }

    @Override
    public StatusMember<CacheReport> statusMember() {
        return new CacheStatusMember();
    }

    @Override
    public List<Object> ctlCommands() {
        return List.of(new PurgeCommand());
    }
}
