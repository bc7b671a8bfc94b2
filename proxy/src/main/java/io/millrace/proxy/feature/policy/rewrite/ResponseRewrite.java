package io.millrace.proxy.feature.policy.rewrite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.traffic.http.Interception;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The key {@code rewrite.responses}. It follows the cache, which so stores the backend's own headers. Only a response
 * with one of these headers allocates.
 */
@NullMarked
final class ResponseRewrite implements ResponseFilter {

    private static final HeaderName LOCATION = HeaderName.of("Location");
    private static final HeaderName CONTENT_LOCATION = HeaderName.of("Content-Location");
    private static final HeaderName REFRESH = HeaderName.of("Refresh");
    private static final HeaderName SET_COOKIE = HeaderName.of("Set-Cookie");

    /** One for each of the route's paths, longest first; empty if the prefix stays. */
    private final List<ReversePrefix> prefixes;

    /** All those of the route, since a cached response has no endpoint. */
    private final List<PoolRef> pools;

    ResponseRewrite(RewriteConfig config, PolicyContext context) {
        String forwarded = config.prefix();
        this.prefixes = forwarded == null ? List.of() : prefixes(context.match(), forwarded);
        this.pools = Objects.requireNonNull(context.route()).action().pools().stream()
                .map(context::pool)
                .toList();
    }

    private static List<ReversePrefix> prefixes(MatchConfig match, String forwarded) {
        List<String> paths = match.paths().isEmpty() ? List.of("/") : match.paths();
        Stream<ReversePrefix> all = match.pathPrefixes().isEmpty()
                ? paths.stream().map(path -> ReversePrefix.ofPath(path, forwarded))
                : match.pathPrefixes().stream()
                        .map(text -> new ReversePrefix(ReversePrefix.Kind.TEXT, text, forwarded));
        return all.sorted(Comparator.comparingInt(prefix -> -prefix.matched().length()))
                .toList();
    }

    @Override
    public void apply(Request request, Response response) {
        // Millrace's own responses and those of an authentication service have the client's URLs already.
        if (!request.hasHead() || (response.isLocal() && !response.isRedirected())) {
            return;
        }
        RequestHead head = request.head();
        if (head.method().safe() && response.status() / 100 == 3) {
            map(
                    LOCATION,
                    (mapping, url) -> mapping.redirect(url, text(head, head.pathStart(), head.targetEnd())),
                    request,
                    response);
        } else {
            map(LOCATION, ReverseMapping::url, request, response);
        }
        map(CONTENT_LOCATION, ReverseMapping::url, request, response);
        map(REFRESH, ReverseMapping::refresh, request, response);
        map(SET_COOKIE, ReverseMapping::cookie, request, response);
    }

    private void map(
            HeaderName name, BiFunction<ReverseMapping, String, String> how, Request request, Response response) {
        int first = response.find(name);
        if (first < 0) {
            return;
        }
        ReverseMapping mapping = mapping(request);
        ResponseHead head = response.head();
        for (int field = first, count = head.fieldCount(); field < count; field++) {
            if (!head.dropped(field) && name.matches(head, field)) {
                byte[] value = how.apply(mapping, head.value(field)).getBytes(ISO_8859_1);
                response.replaceHeader(field, name, value, value.length);
            }
        }
    }

    private ReverseMapping mapping(Request request) {
        RequestHead head = Interception.forwardedHead(request);
        return new ReverseMapping(
                request.secure(),
                UrlHost.parse(text(head, head.authorityStart(), head.authorityEnd())),
                UrlHost.parse(text(head, head.forwardedAuthorityStart(), head.forwardedAuthorityEnd())),
                this::endpoints,
                prefix(text(head, head.pathStart(), head.pathEnd())));
    }

    private Stream<EndpointConfig> endpoints() {
        return pools.stream()
                .flatMap(pool -> pool.get().config().zones().stream())
                .flatMap(zone -> zone.endpoints().stream());
    }

    /** If the path spells its prefix in an unusual way, any of the route's prefixes leads to the same place. */
    private @Nullable ReversePrefix prefix(String path) {
        return prefixes.stream()
                .filter(prefix -> prefix.covers(path))
                .findFirst()
                .orElse(prefixes.isEmpty() ? null : prefixes.get(0));
    }

    private static String text(RequestHead head, int start, int end) {
        return new String(head.bytes(), start, end - start, ISO_8859_1);
    }
}
