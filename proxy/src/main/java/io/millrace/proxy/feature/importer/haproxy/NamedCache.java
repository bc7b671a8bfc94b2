package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code cache} of a draft route. Routes with different caches are not merged, and so share no entries.
 *
 * <p>A route is cached only if its requests pass both a cache-use and a cache-store rule of one cache.
 */
@NullMarked
record NamedCache(String name) {

    private static final String SHARED = "(?i)(?:[ ,]|public|immutable|(?:max-age|s-maxage)=[1-9][0-9]*+)++";

    static void use(ProxyRule rule, RuleState state, Translation out) {
        if (String.join("", state.headers.of("Host").values())
                        .replace(FormatText.HOST_HEADER, "")
                        .contains("%{")
                || !state.headers.of("Authorization").values().isEmpty()) {
            throw new Untranslatable("it depends on an earlier edit of Host or Authorization; write the cache by hand");
        }
        out.differs(rule.line(), "responses are cached as their own headers allow; see cache.default-ttl");
        state.usedCaches.add(rule.arg(0));
    }

    static void store(ProxyRule rule, RuleState state) {
        if (!state.usedCaches.contains(rule.arg(0))) {
            return;
        }
        if (state.responseEdits.stream().anyMatch(edits -> restrictsSharing(edits.changes()))) {
            throw new Untranslatable(
                    "the cache does not see the earlier edits of its headers; let the backend send them");
        }
        state.policies.put("cache", new NamedCache(rule.arg(0)));
    }

    private static boolean restrictsSharing(HeaderChanges changes) {
        HeaderChanges.Change control = changes.of("Cache-Control");
        return (control.removes() && control.values().isEmpty())
                || !control.values().stream().allMatch(value -> value.matches(SHARED))
                || Stream.of("Vary", "Pragma", "Expires")
                        .anyMatch(name -> !changes.of(name).values().isEmpty());
    }

    /** Replaces the names by the policy. HAProxy serves no request with Authorization from its cache. */
    static void write(List<DraftRoute> routes) {
        Mapping authorized = Mapping.of("headers", Mapping.of("Authorization", Mapping.of("present", true)));
        routes.stream()
                .filter(route -> route.body().has("cache"))
                .forEach(route -> route.body().put("cache", Mapping.of("bypass", authorized)));
    }
}
