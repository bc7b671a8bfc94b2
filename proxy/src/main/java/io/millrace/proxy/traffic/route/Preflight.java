package io.millrace.proxy.traffic.route;

import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The request that a CORS preflight announces, as route conditions see it. The values of its headers are unknown, so
 * several routes may take it. Threading: the thread of one lookup.
 */
@NullMarked
public final class Preflight {

    public static final HeaderName REQUEST_METHOD = HeaderName.of("Access-Control-Request-Method");
    public static final HeaderName REQUEST_HEADERS = HeaderName.of("Access-Control-Request-Headers");
    private static final HeaderName ORIGIN = HeaderName.of("Origin");
    private static final int MAX_LOOKUPS = 32;

    private final String method;
    private final Set<String> headers;

    /** How many more conditions on unknown values fail in this lookup. Negative once one has passed. */
    private int failing;

    private Preflight(String method, String headers) {
        this.method = method;
        this.headers = Stream.of(headers.toLowerCase(Locale.ROOT).split(","))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .collect(Collectors.toSet());
    }

    public static boolean is(RequestHead head) {
        return head.method() == Method.OPTIONS
                && head.find(REQUEST_METHOD) >= 0
                && !head.list(ORIGIN).isEmpty();
    }

    /**
     * Like {@link RouteTable#match}, but a preflight goes to a route that may take its request and permits it, unless a
     * route for OPTIONS takes it. A route without a rule never gets a request that it does not match.
     *
     * @param matched the request's {@link RouteTable#route}
     */
    public static <T> @Nullable T route(
            RouteTable<T> routes,
            RouteRequest request,
            @Nullable Route<T> matched,
            Function<T, @Nullable PreflightRule> rules) {
        T own = matched == null ? null : matched.target();
        RequestHead head = request.head();
        // A route is for OPTIONS if it does not take a method that no route lists.
        if (!is(head)
                || (own != null
                        && !new Preflight("", "").routes(routes, request).contains(own))) {
            return own;
        }
        Preflight announced = new Preflight(head.list(REQUEST_METHOD), head.list(REQUEST_HEADERS));
        List<T> possible = announced.routes(routes, request);
        if (own != null && possible.size() > 1) {
            possible.add(0, own);
        }
        T otherwise = own;
        for (T route : possible) {
            PreflightRule rule = rules.apply(route);
            if (rule != null && rule.permits(head.list(ORIGIN), announced.method, announced.headers)) {
                return route;
            } else if (rule != null && otherwise == null) {
                otherwise = route;
            }
        }
        return otherwise;
    }

    private <T> List<T> routes(RouteTable<T> table, RouteRequest request) {
        List<T> possible = new ArrayList<>();
        request.announced = this;
        try {
            int lookups = 0;
            do {
                failing = lookups++;
                T route = table.match(request);
                if (route != null) {
                    possible.add(route);
                }
            } while (failing < 0 && lookups < MAX_LOOKUPS);
        } finally {
            request.announced = null;
        }
        return possible;
    }

    public String method() {
        return method;
    }

    public boolean hasHeader(String name) {
        return headers.contains(name.toLowerCase(Locale.ROOT));
    }

    /** The result to assume for the next condition on the value of an announced header. */
    public boolean guess() {
        return --failing < 0;
    }
}
