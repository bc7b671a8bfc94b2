package io.millrace.proxy.feature.policy.cors;

import static io.millrace.proxy.traffic.route.Preflight.REQUEST_HEADERS;
import static io.millrace.proxy.traffic.route.Preflight.REQUEST_METHOD;

import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.policy.Response;
import io.millrace.proxy.traffic.route.Preflight;
import io.millrace.proxy.traffic.route.PreflightRule;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The policy {@code cors}. It writes its headers as a response leaves, so the cache never stores them. Immutable.
 *
 * <p>Spec: the CORS protocol of the Fetch standard.
 */
@NullMarked
final class Cors implements RequestFilter {

    private static final HeaderName ALLOW_ORIGIN = HeaderName.of("Access-Control-Allow-Origin");
    private static final HeaderName ALLOW_CREDENTIALS = HeaderName.of("Access-Control-Allow-Credentials");
    private static final HeaderName ALLOW_METHODS = HeaderName.of("Access-Control-Allow-Methods");
    private static final HeaderName ALLOW_HEADERS = HeaderName.of("Access-Control-Allow-Headers");
    private static final HeaderName EXPOSE_HEADERS = HeaderName.of("Access-Control-Expose-Headers");
    private static final HeaderName MAX_AGE = HeaderName.of("Access-Control-Max-Age");
    private static final HeaderName VARY = HeaderName.of("Vary");
    private static final HeaderName[] REPLACED = {
        ALLOW_ORIGIN, ALLOW_CREDENTIALS, ALLOW_METHODS, ALLOW_HEADERS, EXPOSE_HEADERS, MAX_AGE
    };

    private static final LocalResponse PREFLIGHT = LocalResponse.status(204)
            .header("Vary", "Origin, " + REQUEST_METHOD + ", " + REQUEST_HEADERS)
            .build();

    /** Longer text of a request is not repeated in the response, and the browser then refuses. */
    private static final int MAX_ECHO_LENGTH = 4096;

    private final CorsConfig config;

    /** Whether all responses have the same headers, with or without an origin. */
    private final boolean constant;

    private final PolicyCounter preflights;
    private final PolicyCounter allowed;
    private final PolicyCounter unlisted;

    Cors(CorsConfig config, PolicyScope scope) {
        this.config = config;
        this.constant = !config.credentials() && config.origins().contains(OriginPattern.ANY);
        this.preflights = scope.counter("cors", "preflight");
        this.allowed = scope.counter("cors", "allowed");
        this.unlisted = scope.counter("cors", "unlisted");
    }

    @Override
    public PreflightRule preflightRule() {
        return config;
    }

    @Override
    public Decision apply(Request request) {
        if (request.origin().isEmpty()) {
            return Decision.CONTINUE;
        }
        boolean preflight = Preflight.is(request.head());
        if (preflight) {
            request.respondAnonymously(PREFLIGHT);
        }
        request.record(allowedOrigin(request) == null ? unlisted : preflight ? preflights : allowed);
        return Decision.CONTINUE;
    }

    void onResponse(Request request, Response response) {
        for (HeaderName name : REPLACED) {
            response.removeHeader(name);
        }
        if (!constant) {
            varyOnOrigin(response);
        }
        String origin = allowedOrigin(request);
        if (origin == null) {
            return;
        }
        response.addHeader(ALLOW_ORIGIN, origin);
        if (config.credentials()) {
            response.addHeader(ALLOW_CREDENTIALS, "true");
        }
        // With credentials, browsers take * for a name.
        boolean listsAll = config.credentials() && config.exposeHeaders().equals("*");
        addUnlessEmpty(response, EXPOSE_HEADERS, listsAll ? names(response.head()) : config.exposeHeaders());
        if (PREFLIGHT.equals(response.local())) {
            addUnlessEmpty(response, ALLOW_METHODS, granted(config.methods(), request, REQUEST_METHOD));
            addUnlessEmpty(response, ALLOW_HEADERS, granted(config.headers(), request, REQUEST_HEADERS));
            response.addHeader(MAX_AGE, Long.toString(config.maxAgeSeconds()));
        }
    }

    private @Nullable String allowedOrigin(Request request) {
        if (constant) {
            return "*";
        }
        String origin = request.origin();
        return origin.length() <= MAX_ECHO_LENGTH && config.allows(origin) ? origin : null;
    }

    /** A wildcard repeats what was asked for: a literal one covers neither credentials nor Authorization. */
    private static String granted(String configured, Request request, HeaderName asking) {
        if (!configured.equals("*")) {
            return configured;
        }
        String asked = request.head().list(asking);
        return asked.length() <= MAX_ECHO_LENGTH ? asked : "";
    }

    private static String names(ResponseHead head) {
        return IntStream.range(0, head.fieldCount())
                .filter(field -> !head.dropped(field))
                .mapToObj(field -> new String(
                        head.bytes(),
                        head.nameStart(field),
                        head.nameEnd(field) - head.nameStart(field),
                        StandardCharsets.US_ASCII))
                .distinct()
                .collect(Collectors.joining(", "));
    }

    private static void varyOnOrigin(Response response) {
        String vary = response.head().list(VARY);
        if (vary.isEmpty()) {
            response.setHeader(VARY, "Origin");
        } else if (Stream.of(vary.split(","))
                .map(String::strip)
                .noneMatch(name -> name.equals("*") || name.equalsIgnoreCase("Origin"))) {
            response.setHeader(VARY, vary + ", Origin");
        }
    }

    private static void addUnlessEmpty(Response response, HeaderName name, String value) {
        if (!value.isEmpty()) {
            response.addHeader(name, value);
        }
    }
}
