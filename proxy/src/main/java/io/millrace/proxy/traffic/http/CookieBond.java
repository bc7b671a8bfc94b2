package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.CookieAffinity;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.session.Tokens;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.Arrays;
import java.util.List;

/**
 * What binds the client of one request to an endpoint where its pool has a cookie: what that says, and what the answer has to say to the
 * client.
 *
 * <p>The cookie is the proxy's: backends do not see it, whatever is in it.
 *
 * <p>Threading: the worker of the client's connection. Limits: nothing is allocated, but for an answer that gives a cookie.
 */
final class CookieBond {

    private static final byte[] COOKIE = FieldLines.ascii("cookie");
    private static final int NONE = -1;

    private Pool pool;
    private CookieAffinity affinity;
    private int found;
    private AffinityOutcome outcome;

    /** A copy of the cookie's value for {@link #moveTo}, valid if {@link #hasToken}. Null until a request has one. */
    private byte[] token;

    private boolean hasToken;

    /** Whether the request has a cookie that names an endpoint of this pool. */
    static boolean isBound(CookieAffinity affinity, RequestHead head) {
        long part = HeadPart.cookie(head, affinity.name());
        return part != HeadPart.MISSING
                && affinity.tokens().find(head.bytes(), HeadPart.start(part), HeadPart.end(part)) >= 0;
    }

    /** Begins with a request: takes the cookie out of it. */
    void read(Pool of, CookieAffinity by, RequestHead head) {
        pool = of;
        if (takeOut(by, head) && found < 0) {
            pool.counters().affinity().ignored().increment();
            outcome = AffinityOutcome.IGNORED;
        }
    }

    /** Takes the cookie out of a request, and returns whether it had one. Counts nothing. */
    boolean takeOut(CookieAffinity by, RequestHead head) {
        affinity = by;
        found = NONE;
        hasToken = false;
        outcome = null;
        boolean some = false;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (!head.dropped(field) && FieldLines.isNamed(COOKIE, head, field)) {
                some |= takeOut(head, field);
            }
        }
        return some;
    }

    /* A client may send several of one name, as for two paths: the first one that names an endpoint counts, and all go. */
    private boolean takeOut(RequestHead head, int field) {
        byte[] b = head.bytes();
        boolean some = false;
        int at = head.valueStart(field);
        while (at < head.valueEnd(field)) {
            int end = at;
            while (end < head.valueEnd(field) && b[end] != ';') {
                end++;
            }
            if (isOurs(b, at, end)) {
                some = true;
                lookUp(b, at + affinity.name().length + 1, end);
                at = cut(head, field, at, end);
            } else {
                at = HeadPart.afterSpaces(b, Math.min(end + 1, head.valueEnd(field)), head.valueEnd(field));
            }
        }
        return some;
    }

    private void lookUp(byte[] b, int from, int to) {
        if (found < 0 && to - from == Tokens.LENGTH) {
            token = token == null ? new byte[Tokens.LENGTH] : token;
            System.arraycopy(b, from, token, 0, Tokens.LENGTH);
            hasToken = true;
            found = affinity.tokens().find(b, from, to);
        }
    }

    /** Continues with the pool's next version. Returns false if that has another cookie. */
    boolean moveTo(Pool next, CookieAffinity by) {
        if (!Arrays.equals(affinity.name(), by.name())) {
            return false;
        }
        pool = next;
        affinity = by;
        found = hasToken ? by.tokens().find(token, 0, Tokens.LENGTH) : NONE;
        outcome = hasToken && found < 0 ? AffinityOutcome.IGNORED : null;
        return true;
    }

    private boolean isOurs(byte[] b, int from, int to) {
        byte[] name = affinity.name();
        return to - from > name.length && b[from + name.length] == '=' && HeadPart.begins(b, from, name);
    }

    /* Takes a pair out, with what parts it from the next one, or else from the one before; returns where the next one begins. */
    private static int cut(RequestHead head, int field, int from, int to) {
        byte[] b = head.bytes();
        int start = head.valueStart(field);
        if (to < head.valueEnd(field)) {
            head.cut(field, from, HeadPart.afterSpaces(b, to + 1, head.valueEnd(field)));
            return from;
        }
        int before = from;
        while (before > start && (b[before - 1] == ';' || b[before - 1] == ' ')) {
            before--;
        }
        head.cut(field, before, to);
        return head.valueEnd(field);
    }

    /** The endpoint for the request: its own as long as that can be used, or else any. */
    Endpoint pickOrNull(Worker worker, List<Endpoint> tried, long key, long nowNanos) {
        if (found < 0) {
            return pool.pickOrNull(worker, tried, key, nowNanos);
        }
        int place = Tokens.endpoint(found);
        Endpoint picked = pool.pickBoundOrNull(worker, place, tried, key, nowNanos);
        outcome = pool.isAt(place, picked) ? AffinityOutcome.KEPT : AffinityOutcome.UNUSABLE;
        return picked;
    }

    /**
     * The value of the Set-Cookie field for an answer of {@code endpoint}; null when the client is bound to it already.
     *
     * @param overTls whether the client came over TLS
     */
    byte[] bindingOrNull(Endpoint endpoint, boolean overTls) {
        int place = pool.placeOf(endpoint);
        if (found >= 0 && !Tokens.outdated(found) && Tokens.endpoint(found) == place) {
            return null;
        }
        pool.counters().affinity().given().increment();
        outcome = outcome == null ? AffinityOutcome.GIVEN : outcome;
        return affinity.binding(place, overTls);
    }

    boolean recognized() {
        return found >= 0;
    }

    /** What has become of it; null for nothing. */
    AffinityOutcome outcomeOrNull() {
        return outcome;
    }
}
