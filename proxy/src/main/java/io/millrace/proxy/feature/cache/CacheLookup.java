package io.millrace.proxy.feature.cache;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.feature.cache.FillMachine.Role;
import io.millrace.proxy.traffic.accesslog.Ending.Side;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.Fetch;
import io.millrace.proxy.traffic.http.Interception;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One GET or HEAD request on a route with a cache: it is served from a stored response, from another request's fill, or from
 * a fill of its own.
 *
 * <p>Threading: the worker of the client's connection. Limits: it waits for the results of {@value #MAX_JOINS} fills of
 * others at most, and in all for {@link FillMachine#MAX_WAIT_NANOS}.
 */
@NullMarked
final class CacheLookup implements Interception.Handler {

    /** The first response may turn out to vary, or to be for another kind of user. */
    private static final int MAX_JOINS = 2;

    private static final String HIT = RouteCache.NAME + "; hit";
    private static final String IF_ERROR = "; detail=stale-if-error";

    private final RouteCache route;
    private final CacheConfig config;
    private final CacheStore store;
    private final Request policyRequest;
    private final Pool pool;
    private final Interception client;
    private final CacheRequest request;

    private @Nullable FillMachine fill;
    /** Its callback at another request's fill. */
    private @Nullable Waiter waiter;

    private @Nullable Fetch relayed;
    private @Nullable StoredSender sender;

    /** The start of Cache-Status once the request has needed the backend. */
    private String forwarded = "";
    /** What the responses for this URL were last seen to vary on. */
    private List<HeaderName> vary = List.of();

    private int joins;
    /** When it stops waiting for other requests; set at the first join. */
    private long waitEndNanos;
    /** That of its own fill, after the last one that it followed. With UNSTORED it waits for no further fill. */
    private Role role = Role.FIRST;
    /** Whether the pool cannot refresh the stored response at present. */
    private boolean refreshFails;

    private CacheLookup(RouteCache route, Request policyRequest, Pool pool) {
        this.route = route;
        this.config = route.config;
        this.store = route.store;
        this.policyRequest = policyRequest;
        this.pool = pool;
        this.client = Interception.begin(policyRequest, pool, this);
        this.request = CacheRequest.of(policyRequest, client.forwarded(), client.cookiePrefix(), route, pool);
    }

    static void begin(RouteCache route, Request request, Pool pool) {
        new CacheLookup(route, request, pool).lookUp();
    }

    private void lookUp() {
        long nowNanos = client.worker().nowNanos();
        List<StoredResponse> variants = store.variants(request.url(), nowNanos);
        StoredResponse stored = select(variants);
        if (stored != null && tryServeStored(stored, nowNanos)) {
            return;
        }
        String reason = stored != null
                ? (stored.leftNanos(config, nowNanos) > 0 ? "request" : "stale")
                : (variants.isEmpty() ? "uri-miss" : "vary-miss");
        forwarded = RouteCache.NAME + "; fwd=" + reason;
        if (request.control().has("only-if-cached")) {
            count(CacheOutcome.MISS);
            client.respond(RouteCache.NOT_STORED);
        } else if (!tryFetch(variants, stored, nowNanos)) {
            lookUp();
        }
    }

    private @Nullable StoredResponse select(List<StoredResponse> variants) {
        for (int i = 0; i < variants.size(); i++) {
            StoredResponse each = variants.get(i);
            if (each.variant.scope().equals(request.scope())) {
                vary = each.variant.names();
                if (fits(each)) {
                    return each;
                }
            }
        }
        return null;
    }

    private boolean fits(StoredResponse response) {
        return request.shares(response.freshness) && response.variant.fits(request, client.forwarded());
    }

    // ---- without waiting

    private boolean tryServeStored(StoredResponse stored, long nowNanos) {
        long leftNanos = stored.leftNanos(config, nowNanos);
        boolean accepted = request.accepts(stored.ageNanos(nowNanos), leftNanos);
        if (accepted && leftNanos > 0) {
            return tryServe(stored, CacheOutcome.HIT, HIT, "");
        }
        PoolBreaker breaker = breaker();
        boolean poolFails = breaker.open(nowNanos) || !pool.canServe();
        refreshFails = poolFails || stored.failedRecently(nowNanos);
        boolean onError = refreshFails && stored.coversError(config, nowNanos);
        if (!onError && !(accepted && leftNanos + config.whileRevalidateNanos(stored.freshness) > 0)) {
            return false;
        }
        if (store.fills.find(key(true)) == null && breaker.tryRefresh(stored, poolFails, nowNanos)) {
            new Fill(route, request, key(true), Role.FIRST, client.worker()).startInBackground(client, stored);
        }
        return onError
                ? tryServe(stored, CacheOutcome.STALE_ON_ERROR, HIT, IF_ERROR)
                : tryServe(stored, CacheOutcome.STALE, HIT, "; detail=stale-while-revalidate");
    }

    // ---- waiting for a fill

    /** Returns false if the lookup is out of date: another fill has started or ended, or the stored variants have changed. */
    private boolean tryFetch(List<StoredResponse> seen, @Nullable StoredResponse stored, long nowNanos) {
        Fills.Key key = key(stored != null);
        // The bytes of a later range may be the last to arrive.
        boolean seeks = Conditions.seeks(client.forwarded());
        boolean collapses = !seeks
                && role != Role.UNSTORED
                && joins < MAX_JOINS
                && !request.control().has("no-cache")
                && !store.fills.isUnshared(request, nowNanos);
        FillMachine other = collapses ? store.fills.find(key) : null;
        if (other != null) {
            return tryFollow(other, stored, nowNanos);
        }
        boolean copy = seeks && store.fills.find(key) != null;
        Fill own = new Fill(route, request, key, copy ? Role.UNSTORED : role, client.worker());
        if (collapses && isGet() && !own.tryOffer(seen)) {
            return false;
        }
        start(own, stored);
        return true;
    }

    private void start(Fill own, @Nullable StoredResponse stored) {
        fill = own;
        client.await();
        own.start(client, this, stored);
    }

    private boolean tryFollow(FillMachine other, @Nullable StoredResponse stored, long nowNanos) {
        Waiter callback = new Waiter(nowNanos);
        if (!other.join(callback, nowNanos)) {
            return false;
        }
        if (joins == 0 && role == Role.FIRST) {
            waitEndNanos = nowNanos + FillMachine.MAX_WAIT_NANOS + (stored == null ? 0 : stored.timing.latencyNanos());
        }
        fill = other;
        waiter = callback;
        client.awaitOther(Math.max(0, waitEndNanos - nowNanos));
        return true;
    }

    /** Brings the events of another request's fill to this worker. */
    private final class Waiter implements FillMachine.Follower {

        final long sinceNanos;

        Waiter(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }

        @Override
        public boolean tryExecute(Runnable task) {
            return client.worker().tryExecute(task);
        }

        @Override
        public void onEvent(FillEvent event) {
            if (equals(waiter) && sender == null && !tryUse(event, sinceNanos)) {
                boolean delayed = event instanceof FillEvent.Delayed;
                joins += delayed ? 0 : 1;
                stopFollowing(event == FillEvent.Delayed.STREAMING ? Role.UNSTORED : delayed ? Role.RETRY : Role.FIRST);
            }
        }
    }

    /**
     * Returns false if the fill is of no use. Another client's error is not passed on, since this request may succeed. Shedding
     * is, or it would wait in the same queue again.
     */
    private boolean tryUse(FillEvent event, long joinedNanos) {
        if (event instanceof FillEvent.Begun begun) {
            StoredResponse response = begun.response();
            boolean needsBody = isGet() && !Conditions.notModified(client.forwarded(), response);
            return suits(response, joinedNanos) && (needsBody || tryServeCollapsed(response, response.status));
        }
        if (event instanceof FillEvent.Arrived arrived) {
            return suits(arrived.response(), joinedNanos)
                    && tryServeCollapsed(arrived.response(), arrived.backendStatus());
        }
        if (tryCoverError(event)) {
            return true;
        }
        if (event instanceof FillEvent.Failed failed && failed.failure() == Failure.OVERLOADED) {
            leaveFill();
            fail(Failure.OVERLOADED);
            return true;
        }
        return false;
    }

    /** A response that arrives during the wait is as new as the client can ask for. */
    private boolean suits(StoredResponse response, long joinedNanos) {
        vary = response.variant.names();
        return fits(response)
                && config.lifetimeNanos(response.status, response.freshness) > 0
                && (response.timing.receivedNanos() - joinedNanos >= 0
                        || request.accepts(response.ageNanos(joinedNanos), response.leftNanos(config, joinedNanos)));
    }

    private boolean tryServeCollapsed(StoredResponse response, int backendStatus) {
        return tryServe(response, CacheOutcome.COLLAPSED, forwarded(backendStatus), "; collapsed");
    }

    private void stopFollowing(Role next) {
        role = next;
        leaveFill();
        lookUp();
    }

    // ---- its own fill

    /** The response has only a range or no body, and the whole one could be stored. */
    void onWholeWanted() {
        if (fill != null) {
            new Fill(route, request, key(true), Role.FIRST, client.worker()).startInBackground(client, null);
        }
    }

    /** See {@link FillEvent.Delayed#OVERDUE}. A result still follows. */
    void onOverdue() {
        if (fill != null) {
            tryCoverError(FillEvent.Delayed.OVERDUE);
        }
    }

    /** Offers a response that is not stored. Returns whether it is relayed; if not, {@link #onOwnResult} follows. */
    boolean tryRelay(Fetch fetch, ResponseHead head, BodyFraming framing) {
        if (fill == null || (Fill.isError(head.status()) && fallback(false) != null)) {
            return false;
        }
        leaveFill();
        relayed = fetch;
        count(CacheOutcome.MISS);
        head.add(RouteCache.CACHE_STATUS, forwarded(head.status()));
        fetch.relay(head, framing);
        return true;
    }

    void onOwnResult(FillEvent result) {
        FillMachine own = fill;
        if (own == null) {
            return;
        }
        // The body is opened now, before it can overflow. The rest takes a turn of its own, outside the backend's read.
        StoredSender opened =
                result instanceof FillEvent.Arrived arrived ? StoredSender.open(client, arrived.response()) : null;
        sender = opened;
        client.worker().tryExecute(() -> {
            if (own.equals(fill)) {
                onOwnResultLater(result, opened);
            }
        });
    }

    private void onOwnResultLater(FillEvent result, @Nullable StoredSender opened) {
        if (opened != null && result instanceof FillEvent.Arrived arrived) {
            int status = arrived.backendStatus();
            CacheOutcome outcome = status == 304 ? CacheOutcome.REVALIDATED : CacheOutcome.MISS;
            String suffix = arrived.stored() ? "; stored" : "";
            long ttl = ttlSeconds(arrived.response(), client.worker().nowNanos());
            serve(opened, outcome, new CacheHeaders(forwarded(status), ttl, suffix, arrived.age()));
        } else if (tryCoverError(result)) {
            return;
        } else if (result instanceof FillEvent.Failed failed) {
            fail(failed.failure());
        } else {
            // The stale response that was to replace the error has just been removed.
            leaveFill();
            start(new Fill(route, request, key(false), Role.FIRST, client.worker()), null);
        }
    }

    @Override
    public boolean onTimeout() {
        if (sender != null || fill == null) {
            return false;
        }
        if (waiter != null) {
            stopFollowing(Role.UNSTORED);
            return true;
        }
        return tryCoverError(FillEvent.Delayed.OVERDUE);
    }

    /** Serves a stale response if the result is an error, and there is one. */
    private boolean tryCoverError(FillEvent result) {
        int status = result instanceof FillEvent.Unshared unshared ? unshared.backendStatus() : 0;
        boolean failed = result == FillEvent.Delayed.OVERDUE
                || (result instanceof FillEvent.Failed each && each.failure().side() != Side.DOWNSTREAM);
        boolean unreachable = result instanceof FillEvent.Failed each && each.failure() == Failure.UNAVAILABLE;
        StoredResponse stale = failed || Fill.isError(status) ? fallback(unreachable) : null;
        return stale != null && tryServeFallback(stale, failed ? forwarded : forwarded(status));
    }

    private boolean tryServeFallback(StoredResponse stale, String cacheStatus) {
        leaveFill();
        if (!tryServe(stale, CacheOutcome.STALE_ON_ERROR, cacheStatus, IF_ERROR)) {
            // It has just been evicted.
            fail(Failure.UNAVAILABLE);
        }
        return true;
    }

    /** It is looked up again, so that a purge since the first lookup counts. */
    private @Nullable StoredResponse fallback(boolean unreachable) {
        long nowNanos = client.worker().nowNanos();
        StoredResponse stored = select(store.variants(request.url(), nowNanos));
        boolean covers = stored != null
                && (unreachable
                        ? stored.coversUnreachable(config, request, nowNanos)
                        : stored.coversError(config, nowNanos));
        return covers ? stored : null;
    }

    // ---- the response

    private boolean tryServe(StoredResponse response, CacheOutcome outcome, String cacheStatus, String suffix) {
        StoredSender opened = StoredSender.open(client, response);
        if (opened != null) {
            long nowNanos = client.worker().nowNanos();
            long age = TimeUnit.NANOSECONDS.toSeconds(response.ageNanos(nowNanos));
            serve(
                    opened,
                    outcome,
                    new CacheHeaders(cacheStatus, ttlSeconds(response, nowNanos), suffix, Long.toString(age)));
        }
        return opened != null;
    }

    private void serve(StoredSender opened, CacheOutcome outcome, CacheHeaders added) {
        sender = opened;
        count(outcome);
        if (outcome == CacheOutcome.STALE_ON_ERROR) {
            pool.counters().cacheStaleOnError().increment();
            breaker().onServedStale(client.worker().nowNanos());
        }
        if (outcome == CacheOutcome.STALE_ON_ERROR || (outcome == CacheOutcome.STALE && refreshFails)) {
            client.markCovered();
        }
        if (outcome != CacheOutcome.MISS && outcome != CacheOutcome.REVALIDATED) {
            pool.counters().countCacheServed();
        }
        opened.start(added, outcome == CacheOutcome.MISS ? null : store.counters.servedBytes);
    }

    private long ttlSeconds(StoredResponse response, long nowNanos) {
        return Math.floorDiv(response.leftNanos(config, nowNanos), TimeUnit.SECONDS.toNanos(1));
    }

    private void fail(Failure failure) {
        count(CacheOutcome.MISS);
        client.fail(failure);
    }

    private void count(CacheOutcome outcome) {
        route.count(
                policyRequest,
                outcome,
                outcome == CacheOutcome.MISS ? request.identity().reason() : null);
    }

    private String forwarded(int backendStatus) {
        return forwarded + "; fwd-status=" + backendStatus;
    }

    private boolean isGet() {
        return client.forwarded().method() == Method.GET;
    }

    /** Users with different credentials wait for each other only if the response is known to be shared. */
    private Fills.Key key(boolean shared) {
        return new Fills.Key(
                request.url(),
                request.scope(),
                Variant.of(request, vary, client.forwarded()).values(),
                shared ? 0 : request.credentialsHash(policyRequest));
    }

    private PoolBreaker breaker() {
        return store.fills.breaker(pool.name());
    }

    @Override
    public void onWritable() {
        if (sender != null) {
            sender.resume();
        } else if (relayed != null) {
            relayed.resume();
        }
    }

    @Override
    public void onEnd() {
        if (sender != null) {
            sender.close();
        }
        if (relayed != null) {
            relayed.cancel();
        }
        leaveFill();
    }

    private void leaveFill() {
        if (fill != null) {
            fill.leave(waiter);
            fill = null;
            waiter = null;
        }
    }
}
