package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.CookieAffinity;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.StickySession;
import io.millrace.proxy.backend.pool.TableAffinity;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.List;

/**
 * What binds the client of one request to an endpoint, in whichever way its pool has: a cookie of the proxy's, a table, or nothing.
 *
 * <p>Threading: the worker of the client's connection. Limits: nothing is allocated for each request, but for an answer that gives a cookie.
 */
final class Bond {

    private enum Way {
        NONE,
        COOKIE,
        TABLE
    }

    private final CookieBond cookie = new CookieBond();
    private final Worker worker;

    /** Null until a pool with a table is used, which keeps idle connections small. */
    private SessionBond table;

    private Way way = Way.NONE;
    private boolean forwardedSecure;

    Bond(Worker worker) {
        this.worker = worker;
    }

    private SessionBond table() {
        if (table == null) {
            table = new SessionBond(worker);
        }
        return table;
    }

    /** Begins with a request. The proxy's own cookie is taken out of it. */
    void read(Pool pool, RequestHead head, Client client, long nowNanos) {
        if (pool.affinityOrNull() instanceof CookieAffinity affinity) {
            way = Way.COOKIE;
            forwardedSecure = false;
            cookie.read(pool, affinity, head);
        } else if (pool.affinityOrNull() instanceof TableAffinity affinity) {
            way = Way.TABLE;
            table().read(pool, affinity, head, client, nowNanos);
        } else {
            way = Way.NONE;
        }
    }

    /**
     * Carries the session to the pool's next version, because the head may no longer have its cookie or key.
     * Returns false if the request must be read again.
     */
    boolean moveTo(Pool next) {
        return switch (way) {
            case NONE -> false;
            case COOKIE -> next.affinityOrNull() instanceof CookieAffinity affinity && cookie.moveTo(next, affinity);
            case TABLE -> table.moveTo(next);
        };
    }

    /** Takes the proxy's own cookie out of a request, without beginning with it. Returns a removed prefix, or "". */
    String removeCookie(Pool pool, RequestHead head) {
        if (pool.affinityOrNull() instanceof CookieAffinity affinity) {
            cookie.takeOut(affinity, head);
            return cookie.prefix();
        }
        return "";
    }

    /** Whether the request has a session with {@code pool}. It changes nothing; call it before {@link #read}. */
    boolean hasSession(Pool pool, RequestHead head, Client client, long nowNanos) {
        if (pool.affinityOrNull() instanceof CookieAffinity affinity) {
            return CookieBond.isBound(affinity, head);
        }
        return pool.affinityOrNull() instanceof TableAffinity affinity
                && table().isBound(affinity, head, client, nowNanos);
    }

    /** Notes what a trusted proxy says about the original client. Call it after {@link #read}. */
    void readForwarded(RequestHead head) {
        forwardedSecure = way == Way.COOKIE && ForwardedProto.isSecure(head);
    }

    /** The endpoint for the request: its own as long as that can be used, or else what the pool says. */
    Endpoint pickOrNull(Pool pool, Worker worker, List<Endpoint> tried, long key, long nowNanos) {
        return switch (way) {
            case NONE -> pool.pickOrNull(worker, tried, key, nowNanos);
            case COOKIE -> cookie.pickOrNull(worker, tried, key, nowNanos);
            case TABLE -> table.pickOrNull(tried, key, nowNanos);
        };
    }

    /** Whether the client's session lets it go to {@code endpoint}. */
    boolean permits(Pool pool, Endpoint endpoint) {
        Endpoint own = switch (way) {
            case NONE -> null;
            case COOKIE -> cookie.ownOrNull();
            case TABLE -> table.ownOrNull();
        };
        return own == null || own == endpoint || pool.releases(own);
    }

    /**
     * An answer of {@code endpoint} has come, from which a table may learn.
     *
     * @param overTls whether the client came over TLS
     * @return the value of the Set-Cookie field that it needs; null when it has nothing to say
     */
    byte[] answeredOrNull(ResponseHead answer, Endpoint endpoint, boolean overTls, long nowNanos) {
        if (way == Way.TABLE) {
            table.answered(answer, endpoint, nowNanos);
        }
        return way == Way.COOKIE ? cookie.bindingOrNull(answer, endpoint, overTls || forwardedSecure) : null;
    }

    /** Whether the request has a valid cookie, or a key for the table. */
    boolean recognized() {
        return switch (way) {
            case NONE -> false;
            case COOKIE -> cookie.ownOrNull() != null;
            case TABLE -> table.recognized();
        };
    }

    /** What has become of it; null for nothing. */
    AffinityOutcome outcomeOrNull() {
        return switch (way) {
            case NONE -> null;
            case COOKIE -> cookie.outcomeOrNull();
            case TABLE -> table.outcomeOrNull();
        };
    }

    /** The entry of the table that it keeps in use; null for none. */
    StickySession inUseOrNull() {
        return way == Way.TABLE ? table.inUseOrNull() : null;
    }

    /** The exchange is over, with the tunnel that has come of it. */
    void end() {
        if (way == Way.TABLE) {
            table.end();
        }
        way = Way.NONE;
    }
}
