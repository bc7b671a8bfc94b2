package io.millrace.proxy.traffic.route;

import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The request that a CORS preflight announces, as route conditions see it.
 *
 * @param headers the names in lower case; their values are unknown
 * @param assumesValues whether a condition on such a value counts as met
 */
@NullMarked
public record Preflight(String method, Set<String> headers, boolean assumesValues) {

    public static final HeaderName REQUEST_METHOD = HeaderName.of("Access-Control-Request-Method");
    public static final HeaderName REQUEST_HEADERS = HeaderName.of("Access-Control-Request-Headers");
    private static final HeaderName ORIGIN = HeaderName.of("Origin");

    /** No route lists its method. */
    private static final Preflight UNLISTED = new Preflight("", Set.of(), false);

    public static boolean is(RequestHead head) {
        return head.method() == Method.OPTIONS
                && head.find(REQUEST_METHOD) >= 0
                && !head.list(ORIGIN).isEmpty();
    }

    /**
     * Like {@link RouteTable#match}, but a preflight goes to the route of the request that it announces, unless a route
     * for OPTIONS takes it.
     *
     * @param responds whether a route responds to preflights itself. No other route may get a request that it does not match
     */
    public static <T> @Nullable T route(RouteTable<T> routes, RouteRequest request, Predicate<T> responds) {
        T own = routes.match(request);
        RequestHead head = request.head();
        if (!is(head) || (own != null && !own.equals(UNLISTED.match(routes, request)))) {
            return own;
        }
        Set<String> headers = Stream.of(
                        head.list(REQUEST_HEADERS).toLowerCase(Locale.ROOT).split(","))
                .map(String::strip)
                .collect(Collectors.toSet());
        T announced = new Preflight(head.list(REQUEST_METHOD), headers, own == null).match(routes, request);
        return announced != null && responds.test(announced) ? announced : own;
    }

    private <T> @Nullable T match(RouteTable<T> routes, RouteRequest request) {
        request.announced = this;
        try {
            return routes.match(request);
        } finally {
            request.announced = null;
        }
    }
}
