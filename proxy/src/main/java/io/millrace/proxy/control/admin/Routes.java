package io.millrace.proxy.control.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The table of all that may be asked. Threading: immutable. */
final class Routes {

    private final List<Route> routes;

    Routes(List<Route> routes) {
        this.routes = List.copyOf(routes);
    }

    /** A route with what its path says. */
    record Found(Route route, Map<String, String> names, Map<String, List<String>> query) {}

    /**
     * Where a request leads.
     *
     * <p>Errors: 404 for a path that nobody knows, 405 for a method that it does not take, 415 for a body that is not JSON.
     */
    Found find(HttpRequest request) throws Problem {
        QueryStringDecoder target = new QueryStringDecoder(request.uri());
        List<String> segments = segments(target.rawPath());
        List<HttpMethod> taken = new ArrayList<>();
        for (Route route : routes) {
            Map<String, String> names = route.matchOrNull(segments);
            if (names != null && takes(route, request.method())) {
                requireJson(route, request);
                return new Found(route, names, query(route, target));
            }
            if (names != null) {
                taken.add(route.method());
            }
        }
        if (taken.isEmpty()) {
            throw new Problem(HttpResponseStatus.NOT_FOUND, "no such path (expected: a path listed in /openapi.json)");
        }
        String methods = taken.stream().map(HttpMethod::name).collect(Collectors.joining(", "));
        throw new Problem(HttpResponseStatus.METHOD_NOT_ALLOWED, "expected: " + methods);
    }

    private static boolean takes(Route route, HttpMethod method) {
        return route.method().equals(method) || route.method().equals(HttpMethod.GET) && method.equals(HttpMethod.HEAD);
    }

    /** Why: no page of somebody else's can make a browser send this type without asking first, and the answer is no. */
    private static void requireJson(Route route, HttpRequest request) throws Problem {
        CharSequence type = HttpUtil.getMimeType(request);
        if (!route.method().equals(HttpMethod.GET)
                && (type == null || !HttpHeaderValues.APPLICATION_JSON.contentEqualsIgnoreCase(type))) {
            throw new Problem(
                    HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE,
                    request.headers().contains(HttpHeaderNames.CONTENT_TYPE)
                            ? "unsupported content type (expected: Content-Type: application/json)"
                            : "missing content type (expected: Content-Type: application/json)");
        }
    }

    private static List<String> segments(String rawPath) throws Problem {
        if (!rawPath.startsWith("/")) {
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST,
                    "the request target is not a path (expected: a path such as /status)");
        }
        List<String> segments = new ArrayList<>();
        for (String raw : rawPath.substring(1).split("/", -1)) {
            segments.add(decoded(raw));
        }
        return segments;
    }

    private static String decoded(String raw) throws Problem {
        try {
            return QueryStringDecoder.decodeComponent(raw.replace("+", "%2B"));
        } catch (IllegalArgumentException malformed) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "invalid percent-encoding in the path");
        }
    }

    private static Map<String, List<String>> query(Route route, QueryStringDecoder target) throws Problem {
        try {
            Map<String, List<String>> query = target.parameters();
            for (String name : query.keySet()) {
                if (!route.query().containsKey(name)) {
                    String expected = route.query().isEmpty()
                            ? "none"
                            : String.join(", ", route.query().keySet());
                    throw new Problem(
                            HttpResponseStatus.BAD_REQUEST, "unknown query parameter (expected: " + expected + ")");
                }
            }
            return query;
        } catch (IllegalArgumentException malformed) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "invalid percent-encoding in the query");
        }
    }
}
