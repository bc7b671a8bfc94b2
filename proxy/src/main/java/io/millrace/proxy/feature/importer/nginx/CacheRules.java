package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Valued;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes a route's {@code cache}. If no match covers the requests that nginx keeps apart, nothing is cached. */
@NullMarked
final class CacheRules {

    /** The variables whose values Millrace's cache key tells apart. */
    private static final String IN_KEY =
            "(?i)\\$\\{?(?:(?:http_|proxy_)?host|proxy_port|(?:request_|document_)?uri|(?:is_)?args"
                    + "|query_string|arg_\\w+|request|request_method|slice_range)}?";

    private static final int MAX_MATCHES = 256;

    private final RouteDraft draft;
    private final NginxScope scope;
    private final NginxVariables variables;
    private final Set<Mapping> bypass = new LinkedHashSet<>();

    CacheRules(RouteDraft draft) {
        this.draft = draft;
        this.scope = draft.scope();
        this.variables = draft.context().variables();
    }

    static boolean ignoresHeader(RouteDraft draft, String names) {
        return !draft.scope().all(draft.module().replace("grpc", "proxy") + "_ignore_headers").stream()
                .flatMap(ignore -> ignore.readMatching("(?i)" + names).stream())
                .toList()
                .isEmpty();
    }

    void write() {
        Directive cache = scope.enabled(draft.module() + "_cache");
        if (cache == null) {
            return;
        }
        String zone = variables.constant(draft.flow(), cache.arg(0));
        if (zone == null || zone.matches("off|") || EnvTemplates.occursIn(zone)) {
            draft.differs(cache, "nothing is cached, because a variable chooses the cache or turns it off");
            return;
        }
        List<Mapping> ttls = ttls();
        Duration longest = ttls.stream()
                .map(each -> (Duration) Objects.requireNonNull(each.get("ttl")))
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
        boolean ignoresLifetime = ignoresHeader(draft, "Cache-Control|Expires");
        if (longest.isZero() && ignoresLifetime) {
            draft.differs(
                    cache, "nothing is cached, because Millrace cannot ignore the lifetime that a backend states");
            return;
        }
        for (String name : List.of("_cache_key", "_no_cache", "_cache_bypass")) {
            for (Directive rule : scope.all(draft.module() + name)) {
                if (!rule.readAll().stream().allMatch(argument -> addArgument(rule, argument))) {
                    draft.differs(
                            rule,
                            "nothing is cached, because no match finds just the requests that this keeps apart;"
                                    + " write cache and its bypass by hand");
                    return;
                }
            }
        }
        draft.route()
                .child("cache")
                .put("status-ttl", ttls.isEmpty() ? null : ttls)
                .put("max-ttl", ignoresLifetime ? longest : null)
                .put("stale-if-error", staleIfError())
                .put("bypass", bypass.isEmpty() ? null : List.copyOf(bypass));
        draft.differsInGeneral(
                cache,
                "Millrace caches in memory, by the rules of HTTP. proxy_cache_valid applies only to anonymous requests,"
                        + " and one with a cookie or an unknown header stores only what says public or s-maxage. A request that meets cache.bypass is neither served from the cache nor stored");
    }

    /** Null for Millrace's default, which covers only a pool that cannot be reached. */
    private @Nullable Duration staleIfError() {
        List<String> causes = scope.all(draft.module() + "_cache_use_stale").stream()
                .flatMap(use -> use.readAll().stream())
                .filter(cause -> !cause.matches("off|updating"))
                .toList();
        if (causes.isEmpty()) {
            return Duration.ZERO;
        }
        return causes.stream().allMatch("error"::equals) ? null : Duration.ofHours(1);
    }

    private List<Mapping> ttls() {
        List<Mapping> ttls = new ArrayList<>();
        for (Directive valid : scope.all(draft.module() + "_cache_valid")) {
            int last = Math.max(0, valid.args().size() - 1);
            Duration ttl = NginxValues.time(valid.arg(last));
            List<String> statuses =
                    last == 0 ? List.of("200", "301", "302") : valid.readAll().subList(0, last);
            if (ttl == null || !statuses.stream().allMatch(status -> status.matches("any|[2-5][0-9][0-9]"))) {
                draft.context().out().refused(valid, "not statuses and a time; correct it");
            } else {
                ttls.add(Mapping.of(
                                "status",
                                statuses.contains("any")
                                        ? "200-599"
                                        : Mapping.oneOrList(statuses.stream()
                                                .map(Integer::valueOf)
                                                .toList()))
                        .put("ttl", ttl.toDays() < 365 ? ttl : Duration.ofDays(365)));
            }
        }
        return ttls;
    }

    /** Returns false if the argument cannot be translated. */
    private boolean addArgument(Directive rule, String argument) {
        List<String> references = NginxVariables.references(argument);
        if (rule.name().endsWith("_cache_key")) {
            // The requests that add nothing to the key share one entry in nginx too.
            return references.stream()
                    .filter(each -> !each.matches(IN_KEY) && variables.constant(draft.flow(), each) == null)
                    .allMatch(each -> addMatches(rule, each, TextPattern.NOT_EMPTY));
        }
        boolean joinsVariables =
                references.size() > 1 && String.join("", references).equals(argument);
        return joinsVariables
                ? references.stream().allMatch(each -> addMatches(rule, each, TextPattern.NOT_EMPTY))
                : addMatches(rule, argument, TextPattern.TRUE);
    }

    /** Exceptions from a condition are left out, so that more requests bypass the cache, and never fewer. */
    private boolean addMatches(Directive rule, String argument, TextPattern pattern) {
        Split split = new Split();
        for (Valued value : variables.resolve(draft.flow().detached(), argument)) {
            split.add(TextTests.split(value.flow(), value.text(), pattern, rule));
        }
        for (RequestFlow flow : split.yes()) {
            Mapping match = new MatchedRequests(flow.requests().must(), List.of()).toMatch();
            boolean mayMiss = InexactTest.mayMissRequests(flow);
            // nginx stores and shares the responses that only proxy_cache_bypass names.
            if (match == null || (mayMiss && !rule.name().endsWith("_cache_bypass"))) {
                return false;
            }
            if (mayMiss) {
                draft.differs(rule, "a parameter's name must be in lower case, and a path is tested without its query");
            }
            bypass.add(match);
        }
        return split.unknown().isEmpty() && bypass.size() <= MAX_MATCHES;
    }
}
