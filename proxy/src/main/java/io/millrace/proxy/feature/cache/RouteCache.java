package io.millrace.proxy.feature.cache;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.http.Interception;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.Interceptor;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestConditions;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.policy.ResponseFilter;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The cache of one route: it takes the requests that can be looked up, and invalidates after those that change something. */
@NullMarked
final class RouteCache implements Interceptor, ResponseFilter {

    /** The name of this cache in Cache-Status. */
    static final String NAME = "millrace";

    static final HeaderName CACHE_STATUS = HeaderName.of("Cache-Status");

    /** For {@code only-if-cached} (RFC 9111 section 5.2.1.7). */
    static final LocalResponse NOT_STORED = LocalResponse.error(504, "not in the cache")
            .failure("not_cached")
            .outcome(Outcome.REFUSED)
            .build();

    private static final HeaderName IF_MATCH = HeaderName.of("If-Match");
    private static final HeaderName IF_UNMODIFIED_SINCE = HeaderName.of("If-Unmodified-Since");
    private static final HeaderName DESTINATION = HeaderName.of("Destination");
    private static final List<HeaderName> LOCATIONS =
            List.of(HeaderName.of("Location"), HeaderName.of("Content-Location"));

    /** The groups are the host without a default port, and the target. */
    private static final Pattern ABSOLUTE = Pattern.compile("(?i)(?:https?://([^/]+?)(?::80|:443)?)?(/(?!/)[^#\\s]*)");

    final String id;
    final CacheConfig config;
    final CacheStore store;

    /** The request headers that edits make from headers of the client. */
    final HeaderName[] derivedHeaders;

    private final @Nullable Predicate<Request> bypassed;
    private final Map<CacheOutcome, PolicyCounter> counters = new EnumMap<>(CacheOutcome.class);

    RouteCache(
            String id,
            CacheConfig config,
            CacheStore store,
            List<PolicyConfig> policies,
            PolicyScope scope,
            FilePresence files) {
        this.id = id;
        this.config = config;
        this.store = store;
        this.derivedHeaders = policies.stream()
                .flatMap(policy -> policy.derivedRequestHeaders().stream())
                .map(HeaderName::of)
                .toArray(HeaderName[]::new);
        this.bypassed = config.bypass().isEmpty() ? null : RequestConditions.anyOf(config.bypass(), files);
        Stream.of(CacheOutcome.values())
                .forEach(outcome -> counters.put(outcome, scope.counter("cache", outcome.label())));
    }

    @Override
    public boolean intercept(Request request, Pool pool) {
        String bypass = bypassReason(request);
        if (bypass != null) {
            count(request, CacheOutcome.BYPASS, bypass);
        } else {
            CacheLookup.begin(this, request, pool);
        }
        return bypass == null;
    }

    private @Nullable String bypassReason(Request request) {
        RequestHead head = request.head();
        if (!isLookup(head.method())) {
            return "method";
        } else if (head.hasBody()) {
            return "body";
        } else if (head.upgradeRequested() || head.connectionAuth()) {
            return "connection";
        } else if (head.find(IF_MATCH) >= 0 || head.find(IF_UNMODIFIED_SINCE) >= 0) {
            return "precondition";
        } else if (Directives.parse(head.list(CacheRequest.CACHE_CONTROL)).has("no-store")) {
            return "no_store";
        }
        return bypassed != null && bypassed.test(request) ? "rule" : null;
    }

    private static boolean isLookup(Method method) {
        return method == Method.GET || method == Method.HEAD;
    }

    void count(Request request, CacheOutcome outcome, @Nullable String reason) {
        request.record(Objects.requireNonNull(counters.get(outcome)), reason);
        store.counters.requests(outcome).increment();
    }

    /** Handles the backend's response to a request that has bypassed the cache. */
    @Override
    public void apply(Request request, Response response) {
        if (!hasBypassed(request, response)) {
            return;
        }
        RequestHead head = request.head();
        response.addHeader(CACHE_STATUS, NAME + (isLookup(head.method()) ? "; fwd=bypass" : "; fwd=method"));
        invalidate(store, request, response);
    }

    private static boolean hasBypassed(Request request, Response response) {
        // A lookup that was redirected is over by now, and has not bypassed the cache.
        boolean fromBackend = response.isRedirected() ? !isLookup(request.head().method()) : !response.isLocal();
        return fromBackend && !Interception.has(request) && response.status() >= 200;
    }

    /** Removes what a successful unsafe request has changed (RFC 9111 section 4.4). */
    static void invalidate(CacheStore store, Request request, Response response) {
        RequestHead head = request.head();
        if (!head.method().safe() && response.status() < 400 && hasBypassed(request, response)) {
            String url = CacheRequest.url(head);
            store.invalidate(url);
            if (url.contains("?") && (head.method() != Method.POST || url.contains("uploadId="))) {
                // The query is often a signature. That of a POST names an action of any page, or ends an S3 upload.
                store.invalidate(url.substring(0, url.indexOf('?')));
            }
            LOCATIONS.forEach(name -> invalidateNamed(store, url, response.header(name)));
            // WebDAV's MOVE and COPY. The cache's keys are the client's URLs, whatever an edit makes of the header.
            int destination = request.findUnedited(DESTINATION);
            invalidateNamed(store, url, destination < 0 ? null : head.value(destination));
        }
    }

    private static void invalidateNamed(CacheStore store, String base, @Nullable String reference) {
        String named = reference == null ? null : sameHostUrl(base, reference);
        if (named != null) {
            store.invalidate(named);
        }
    }

    /** The URL that a reference names, in the form of {@link CacheRequest#url}; null if it is invalid or on another host. */
    static @Nullable String sameHostUrl(String base, String reference) {
        String authority = base.substring(0, base.indexOf('/'));
        int query = base.indexOf('?');
        // URI refuses characters that clients send as they are, such as brackets.
        Matcher absolute = ABSOLUTE.matcher(reference);
        if (absolute.matches()
                && !reference.contains("/.")
                && (absolute.group(1) == null || authority.equalsIgnoreCase(absolute.group(1)))) {
            return authority + absolute.group(2);
        }
        try {
            URI resolved =
                    new URI("http://" + (query < 0 ? base : base.substring(0, query))).resolve(new URI(reference));
            if (!authority.equalsIgnoreCase(resolved.getRawAuthority())) {
                return null;
            }
            String path = resolved.getRawPath().isEmpty() ? "/" : resolved.getRawPath();
            return authority + path + (resolved.getRawQuery() == null ? "" : "?" + resolved.getRawQuery());
        } catch (URISyntaxException invalid) {
            return null;
        }
    }
}
