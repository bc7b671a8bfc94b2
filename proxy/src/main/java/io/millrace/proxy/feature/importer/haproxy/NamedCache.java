package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code cache} of a draft route. Routes with different caches are not merged, and so share no entries.
 *
 * <p>A route is cached only if its requests pass both a cache-use and a cache-store rule of one cache.
 */
@NullMarked
record NamedCache(String name, Duration maxAge) {

    private static final String SHARED = "(?i)(?:[ ,]|public|immutable|(?:max-age|s-maxage)=[1-9][0-9]*+)++";

    static void use(ProxyRule rule, RuleState state, Translation out) {
        if (String.join("", state.headers.of("Host").values())
                        .replace(FormatText.HOST_HEADER, "")
                        .contains("%{")
                || !state.headers.of("Authorization").values().isEmpty()) {
            throw new Untranslatable("it depends on an earlier edit of Host or Authorization; write the cache by hand");
        }
        out.differs(
                rule.line(),
                "responses are cached as their own headers allow (see cache.default-ttl), and a request with a cookie"
                        + " or an unknown header stores only what says public or s-maxage");
        state.usedCaches.add(rule.arg(0));
    }

    static void store(ProxyRule rule, RuleState state, HaproxyModel model) {
        if (!state.usedCaches.contains(rule.arg(0))) {
            return;
        }
        if (state.responseEdits.stream().anyMatch(edits -> restrictsSharing(edits.changes()))) {
            throw new Untranslatable(
                    "the cache does not see the earlier edits of its headers; let the backend send them");
        }
        int seconds = 60;
        for (Directive line : model.section("cache", rule.arg(0)).children("max-age")) {
            seconds = Words.number(line.arg(0).replaceFirst("s$", ""));
        }
        state.policies.put(
                "cache",
                new NamedCache(
                        rule.arg(0), Words.between(Duration.ZERO, Duration.ofSeconds(seconds), Duration.ofDays(365))));
    }

    private static boolean restrictsSharing(HeaderChanges changes) {
        HeaderChanges.Change control = changes.of("Cache-Control");
        return (control.removes() && control.values().isEmpty())
                || !control.values().stream().allMatch(value -> value.matches(SHARED))
                || Stream.of("Vary", "Pragma", "Expires")
                        .anyMatch(name -> !changes.of(name).values().isEmpty());
    }

    /** Replaces the names by the policy. HAProxy serves nothing stale, and no request with Authorization. */
    static void write(List<DraftRoute> routes) {
        Mapping authorized = Mapping.of("headers", Mapping.of("Authorization", Mapping.of("present", true)));
        for (DraftRoute route : routes) {
            if (route.body().get("cache") instanceof NamedCache cache) {
                route.body()
                        .put(
                                "cache",
                                Mapping.of("max-ttl", cache.maxAge)
                                        .put("stale-if-error", Duration.ZERO)
                                        .put("bypass", authorized));
            }
        }
    }
}
