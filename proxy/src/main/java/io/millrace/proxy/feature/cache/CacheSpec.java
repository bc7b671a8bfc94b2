package io.millrace.proxy.feature.cache;

import io.millrace.healthcheck.probe.Probe.StatusRange;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.schema.KeepingOff;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.PolicyConditions;
import io.millrace.proxy.config.value.ProbeTypes;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The keys of the {@code cache} policy. */
@NullMarked
public final class CacheSpec extends PolicyType<Optional<Values>, CacheConfig> {

    private static final Key<Duration> DEFAULT_TTL = Key.optional(
            "default-ttl",
            Scalars.duration("0s", "365d"),
            "such responses are not stored",
            "Lifetime of responses that state none, for requests without cookies, credentials or unknown headers");

    private static final Key<List<Located<StatusRange>>> STATUS = Key.required(
            "status",
            new ListType<>("statuses or ranges", ProbeTypes.status(), 1, 64, true),
            "Statuses that get this lifetime");

    private static final Key<Duration> TTL = Key.required("ttl", Scalars.duration("0s", "365d"), "Their lifetime");

    private static final Key<List<Located<Values>>> STATUS_TTL = Key.optional(
            "status-ttl",
            ListType.of("lifetimes", new Section(List.of(STATUS, TTL)), 1, 64),
            "none",
            "Replaces default-ttl for some statuses. The first entry with the status applies");

    private static final Key<Duration> MAX_TTL = Key.optional(
            "max-ttl",
            Scalars.duration("0s", "365d"),
            "no limit",
            "Longest time for which a response stays fresh after it arrives, whatever it states");

    private static final Key<Duration> WHILE_REVALIDATE = Key.withDefault(
            "stale-while-revalidate",
            Scalars.duration("0s", "365d"),
            "0s",
            "How long an expired response is served while it is refreshed, unless it says otherwise");

    private static final Key<Duration> IF_ERROR = Key.optional(
            "stale-if-error",
            Scalars.duration("0s", "365d"),
            "1h, and only while no endpoint can be reached",
            "How long an expired response is served while the backend fails or hangs, unless it says otherwise");

    private static final Key<List<Located<Values>>> BYPASS = PolicyConditions.key(
            "bypass", "Requests that are neither served from the cache nor stored. A route adds to its listener's");

    private static final Key<Optional<Values>> CACHE = Key.optional(
            "cache",
            new KeepingOff(new OffOr(
                    new Section(List.of(DEFAULT_TTL, STATUS_TTL, MAX_TTL, WHILE_REVALIDATE, IF_ERROR, BYPASS)))),
            "off; for a route, the listener's",
            "Cache the pool's responses as their headers allow (http only)");

    public CacheSpec() {
        super(CACHE, Phase.FORWARDING, Merge.COMBINE);
    }

    @Override
    public CacheConfig build(Optional<Values> cache) {
        return cache.map(on -> new CacheConfig(
                        false,
                        on.of(DEFAULT_TTL),
                        statusTtls(on),
                        on.of(MAX_TTL),
                        on.of(WHILE_REVALIDATE),
                        on.of(IF_ERROR),
                        PolicyConditions.build(on, BYPASS)))
                .orElse(CacheConfig.OFF);
    }

    private static List<CacheConfig.StatusTtl> statusTtls(Values cache) {
        return cache.items(STATUS_TTL).stream()
                .map(Located::value)
                .flatMap(entry -> entry.items(STATUS).stream()
                        .map(status -> new CacheConfig.StatusTtl(status.value(), entry.of(TTL))))
                .toList();
    }

    @Override
    public void check(Located<Optional<Values>> cache, Reading reading) {
        cache.value().ifPresent(on -> PolicyConditions.check(on, BYPASS, reading));
    }

    /** A route's own times must not lose the listener's conditions, which keep users apart. */
    @Override
    public CacheConfig combine(CacheConfig listener, CacheConfig route) {
        return new CacheConfig(
                false,
                route.defaultTtl(),
                route.statusTtls(),
                route.maxTtl(),
                route.staleWhileRevalidate(),
                route.staleIfError(),
                Stream.concat(listener.bypass().stream(), route.bypass().stream())
                        .toList());
    }

    @Override
    public void compile(CacheConfig config, PolicyContext context, PlanBuilder plan) {
        RouteConfig route = Objects.requireNonNull(context.route());
        String id = RouteIds.of(context.listener(), context.listenerPolicies(), route, config);
        NodeCache part = context.part(NodeCache.class);
        // Equal settings have another ID if they list their headers in another order.
        context.scope().validWhile(() -> part.isPrepared(id));
        RouteCache cache = new RouteCache(
                id,
                config,
                context.scope().follow(part::store),
                RouteIds.policies(context.listenerPolicies(), route),
                context.scope(),
                context.files());
        plan.intercept(cache);
        plan.filterResponses(cache);
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : proxycache : write cache: on");
    }
}
