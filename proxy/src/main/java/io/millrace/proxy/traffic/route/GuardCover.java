package io.millrace.proxy.traffic.route;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the protected routes of one table that cover a request which another route takes.
 *
 * <p>Threading: any thread.
 * <br>Limits: allocates nothing for a request that no such guard applies to, once its pairs of routes are judged. It keeps
 * {@value #MAX_PAIRS} judgements and then starts again.
 */
@NullMarked
final class GuardCover<T> {
    private static final int MAX_PAIRS = 1 << 17;

    /** How many routes are examined that match a request after its own. Beyond that, the guard applies. */
    private static final int MAX_RUNNERS_UP = 32;

    private final boolean fileOrder;

    /** By the protected route, and then by the taker. */
    private final Map<RouteScope, Map<RouteScope, GuardClaim<T>>> judged = new ConcurrentHashMap<>();

    private final AtomicInteger pairs = new AtomicInteger();

    GuardCover(RouteRules rules) {
        this.fileOrder = rules.fileOrder();
    }

    /** The claims on the path that the request looks at, if {@code taker} serves it. */
    List<GuardClaim<T>> claims(HostRoutes<T> routes, RouteRequest request, @Nullable Route<T> taker) {
        if (taker == null || taker.scope() == null) {
            return List.of();
        }
        // What the taker's "not" is meant to leave out goes on to later routes, and so meets their guards too.
        boolean excluded = taker.scope().excludes(request);
        Route<T> last = excluded ? afterExclusions(routes, request, taker, true) : taker;
        List<GuardClaim<T>> found = List.of();
        for (HostRoutes<T> each = routes; each != null; each = each.lessSpecific()) {
            GuardIndex<T> index = each.group().guards();
            if (index == null) {
                continue;
            }
            found = add(found, index.anywhere(), each.group(), routes, request, taker, last);
            ByteKeys<List<Route<T>>> stems = index.byStem();
            byte[] path = request.path();
            int start = request.pathStart();
            int hash = ByteKeys.EMPTY_HASH;
            for (int at = start; at - start <= stems.longestKey(); at++) {
                boolean atEnd = at == request.pathEnd();
                if (atEnd || path[at] == '/') {
                    found = add(found, stems.find(hash, path, start, at), each.group(), routes, request, taker, last);
                }
                if (atEnd) {
                    break;
                }
                hash = stems.step(hash, path[at]);
            }
        }
        Route<T> heir = excluded ? afterExclusions(routes, request, taker, false) : null;
        if (heir == null) {
            return found;
        }
        GuardClaim<T> claim = GuardClaim.onOtherSpelling(taker, heir);
        return claim.demand().types().isEmpty() ? found : with(found, claim);
    }

    private List<GuardClaim<T>> add(
            List<GuardClaim<T>> before,
            @Nullable List<Route<T>> candidates,
            RouteGroup<T> group,
            HostRoutes<T> routes,
            RouteRequest request,
            Route<T> taker,
            @Nullable Route<T> last) {
        List<GuardClaim<T>> found = before;
        for (int i = 0; candidates != null && i < candidates.size(); i++) {
            Route<T> guarded = candidates.get(i);
            if (guarded.target().equals(taker.target()) || !guarded.scope().mayCover(request)) {
                continue;
            }
            boolean between = (last == null || !last.target().equals(taker.target()))
                    && isBetween(guarded, group, request, taker, last);
            if (fileOrder && guarded.rank() > taker.rank() && !between) {
                continue;
            }
            GuardClaim<T> claim = between ? GuardClaim.onOtherSpelling(taker, guarded) : judge(taker, guarded, group);
            if (claim.demand().appliesTo(request)
                    && guarded.scope().covers(request)
                    && !(claim.kind() == GuardClaim.Kind.OVERLAP
                            && hasException(guarded, group, routes, request, taker))) {
                found = with(found, claim);
            }
        }
        return found;
    }

    /** Whether a request that the taker leaves out meets {@code guarded} before {@code last}, which is no exception. */
    private boolean isBetween(
            Route<T> guarded, RouteGroup<T> group, RouteRequest request, Route<T> taker, @Nullable Route<T> last) {
        if (!isBefore(taker, guarded, group) || guarded.scope().excludes(request)) {
            return false;
        }
        return last == null
                || (!last.target().equals(guarded.target())
                        && !isBefore(last, guarded, group)
                        && !judge(last, guarded, group).demand().exempts(request));
    }

    private boolean isBefore(Route<T> route, Route<T> guarded, RouteGroup<T> group) {
        return fileOrder ? route.rank() < guarded.rank() : Precedence.isTriedBefore(route, guarded, group);
    }

    private static <T> List<GuardClaim<T>> with(List<GuardClaim<T>> claims, GuardClaim<T> claim) {
        List<GuardClaim<T>> more = new ArrayList<>(claims);
        more.add(claim);
        return more;
    }

    private GuardClaim<T> judge(Route<T> taker, Route<T> guarded, RouteGroup<T> group) {
        Map<RouteScope, GuardClaim<T>> byTaker = judged.get(guarded.scope());
        GuardClaim<T> claim = byTaker == null ? null : byTaker.get(taker.scope());
        if (claim == null) {
            claim = Precedence.isTriedBefore(taker, guarded, group)
                    ? GuardClaim.onEarlier(taker, guarded, fileOrder)
                    : GuardClaim.onOtherSpelling(taker, guarded);
            if (pairs.incrementAndGet() % MAX_PAIRS == 0) {
                judged.clear();
            }
            judged.computeIfAbsent(guarded.scope(), unseen -> new ConcurrentHashMap<>())
                    .put(taker.scope(), claim);
        }
        return claim;
    }

    /** Whether the request also matches an exception with the same backends, as /admin/public/a.pdf does. */
    private boolean hasException(
            Route<T> guarded, RouteGroup<T> group, HostRoutes<T> routes, RouteRequest request, Route<T> taker) {
        List<RouteScope> passed = new ArrayList<>(List.of(taker.scope()));
        while (passed.size() <= MAX_RUNNERS_UP) {
            Route<T> next = matchWithout(passed, routes, request);
            if (next == null || next.target().equals(guarded.target())) {
                break;
            }
            if (judge(next, guarded, group).kind() == GuardClaim.Kind.EXCEPTION
                    && next.scope().sharesBackends(taker.scope())) {
                return true;
            }
            passed.add(next.scope());
        }
        return false;
    }

    /**
     * The route that gets what the taker's {@code not} is meant to leave out; null if none does.
     *
     * @param related whether to pass over open routes with other backends too
     */
    private @Nullable Route<T> afterExclusions(
            HostRoutes<T> routes, RouteRequest request, Route<T> taker, boolean related) {
        List<RouteScope> passed = new ArrayList<>();
        Route<T> next = taker;
        while (next != null && (next.scope().excludes(request) || (related && isUnrelated(next, taker)))) {
            passed.add(next.scope());
            next = matchWithout(passed, routes, request);
        }
        return next;
    }

    /** An open route with other backends says nothing about what the taker's backends may get. */
    private static <T> boolean isUnrelated(Route<T> route, Route<T> taker) {
        return !route.scope().sharesBackends(taker.scope())
                && GuardClaim.onOtherSpelling(taker, route).demand().types().isEmpty();
    }

    private @Nullable Route<T> matchWithout(List<RouteScope> skipped, HostRoutes<T> routes, RouteRequest request) {
        request.skipped = skipped;
        try {
            return routes.match(request);
        } finally {
            request.skipped = null;
        }
    }
}
