package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.CookieAffinity;
import io.millrace.proxy.backend.pool.CookieName.Match;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.session.Tokens;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Octets;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * What binds the client of one request to an endpoint where its pool has a cookie: what that says, and what the answer has to say to the
 * client.
 *
 * <p>An inserted cookie is the proxy's: backends do not see it, whatever is in it.
 *
 * <p>Threading: the worker of the client's connection. Limits: nothing is allocated, but for an answer that gives a cookie.
 */
final class CookieBond {

    private static final byte[] COOKIE = FieldLines.ascii("cookie");
    private static final HeaderName SET_COOKIE = HeaderName.of("Set-Cookie");
    private static final HeaderName CACHE_CONTROL = HeaderName.of("Cache-Control");

    private Pool pool;
    private CookieAffinity affinity;

    /** The endpoint that the cookie names; null for none. */
    private Endpoint own;

    private boolean outdated;
    private AffinityOutcome outcome;

    /** A copy of the cookie's value for {@link #moveTo}, valid if {@link #hasToken}. Null until a request has one. */
    private byte[] token;

    private int tokenLength;
    private boolean hasToken;

    /** Whether {@link #token} came under the name with the pool's suffix. */
    private boolean tokenIsSuffixed;

    /** A client that has the name with the suffix keeps it, so that cookie is never older than the plain one. */
    private boolean hasSuffixed;

    /** Whether the request has a cookie that names an endpoint of this pool. */
    static boolean isBound(CookieAffinity affinity, RequestHead head) {
        for (int field = 0; field < head.fieldCount(); field++) {
            if (!head.dropped(field)
                    && FieldLines.isNamed(COOKIE, head, field)
                    && isBound(affinity, head.bytes(), head.valueStart(field), head.valueEnd(field))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isBound(CookieAffinity affinity, byte[] b, int from, int to) {
        int at = from;
        while (at < to) {
            int end = Octets.indexOf(';', b, at, to);
            Match match = affinity.name().match(b, at, end);
            if (match == Match.PLAIN || match == Match.SUFFIXED) {
                int value = affinity.name().valueStart(match, at);
                if (affinity.find(b, value, tokenEnd(affinity, b, value, end)) >= 0) {
                    return true;
                }
            }
            at = HeadPart.afterSpaces(b, end + 1, to);
        }
        return false;
    }

    /** The end of the part of a value that names the endpoint; {@code from} if it has none. */
    private static int tokenEnd(CookieAffinity affinity, byte[] b, int from, int to) {
        if (affinity.config().mode() != CookieConfig.Mode.PREFIX) {
            return to;
        }
        int tilde = Octets.indexOf('~', b, from, to);
        return tilde < to ? tilde : from;
    }

    /** Begins with a request: takes the cookie out of it. */
    void read(Pool of, CookieAffinity by, RequestHead head) {
        pool = of;
        if (takeOut(by, head) && own == null) {
            pool.counters().affinity().ignored().increment();
            outcome = AffinityOutcome.IGNORED;
        }
    }

    /** Takes the cookie out of a request, and returns whether it had one. Counts nothing. */
    boolean takeOut(CookieAffinity by, RequestHead head) {
        affinity = by;
        own = null;
        hasToken = false;
        tokenIsSuffixed = false;
        hasSuffixed = false;
        outcome = null;
        boolean some = false;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (!head.dropped(field) && FieldLines.isNamed(COOKIE, head, field)) {
                int end = head.valueEnd(field);
                some |= takeOut(head, field);
                if (by.config().mode() == CookieConfig.Mode.PREFIX) {
                    // Some backends would take trailing spaces for part of the session ID.
                    head.alignValueEnd(field, end);
                }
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
            Match match = affinity.name().match(b, at, end);
            if (match == Match.OTHER_POOL) {
                at = cut(head, field, at, end);
                continue;
            }
            if (match != Match.NONE) {
                some = true;
                int value = affinity.name().valueStart(match, at);
                int tokenEnd = tokenEnd(affinity, b, value, end);
                lookUp(b, value, tokenEnd, match == Match.SUFFIXED);
                if (affinity.config().mode() == CookieConfig.Mode.INSERT) {
                    at = cut(head, field, at, end);
                    continue;
                }
                if (affinity.config().mode() == CookieConfig.Mode.PREFIX && tokenEnd > value) {
                    head.cut(field, value, tokenEnd + 1);
                    end -= tokenEnd + 1 - value;
                }
            }
            at = HeadPart.afterSpaces(b, Math.min(end + 1, head.valueEnd(field)), head.valueEnd(field));
        }
        return some;
    }

    /** The prefix that {@link #takeOut} has removed, or "". */
    String prefix() {
        return hasToken && affinity.config().mode() == CookieConfig.Mode.PREFIX
                ? new String(token, 0, tokenLength, StandardCharsets.ISO_8859_1)
                : "";
    }

    private void lookUp(byte[] b, int from, int to, boolean suffixed) {
        hasSuffixed |= suffixed;
        boolean goesFirst = own == null || (suffixed && !tokenIsSuffixed && affinity.find(b, from, to) >= 0);
        if (goesFirst && to - from <= CookieConfig.MAX_VALUE) {
            tokenLength = to - from;
            token = token == null || token.length < tokenLength ? new byte[tokenLength] : token;
            System.arraycopy(b, from, token, 0, tokenLength);
            hasToken = true;
            tokenIsSuffixed = suffixed;
            findOwn();
        }
    }

    private void findOwn() {
        int found = hasToken ? affinity.find(token, 0, tokenLength) : -1;
        own = affinity.endpointOrNull(found);
        outdated = Tokens.outdated(found);
    }

    /** Continues with the pool's next version. Returns false if that has another cookie. */
    boolean moveTo(Pool next, CookieAffinity by) {
        if (!Arrays.equals(affinity.name().plain(), by.name().plain())) {
            return false;
        }
        pool = next;
        affinity = by;
        findOwn();
        outcome = hasToken && own == null ? AffinityOutcome.IGNORED : null;
        return true;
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
        if (own == null) {
            return pool.pickOrNull(worker, tried, key, nowNanos);
        }
        Endpoint picked = pool.pickBoundOrNull(worker, own, tried, key, nowNanos);
        outcome = picked == own ? AffinityOutcome.KEPT : AffinityOutcome.UNUSABLE;
        return picked;
    }

    /**
     * The value of the Set-Cookie field for an answer of {@code endpoint}; null when the client is bound to it already.
     *
     * @param overTls whether the client came over TLS
     */
    byte[] bindingOrNull(ResponseHead response, Endpoint endpoint, boolean overTls) {
        int place = pool.placeOf(endpoint);
        if (affinity.config().mode() != CookieConfig.Mode.INSERT) {
            editApplicationCookie(response, place);
            return null;
        }
        boolean withSuffix = hasSuffixed || affinity.suffixed();
        boolean bound = endpoint == own && !outdated && tokenIsSuffixed == withSuffix;
        if (bound || Answer.ofStatus(response.status()) == Answer.GATEWAY_FAILURE) {
            return null;
        }
        markPrivate(pool, response);
        countGiven();
        return affinity.binding(place, overTls, withSuffix);
    }

    /** Applies {@code no-cache} to a response that gets the pool's cookie. */
    static void markPrivate(Pool pool, ResponseHead response) {
        if (pool.affinityOrNull() instanceof CookieAffinity by && by.config().noCache()) {
            response.add(CACHE_CONTROL, "private");
        }
    }

    /** An empty value, which deletes the cookie, stays empty. Later cookies move too, so that all keep their order. */
    private void editApplicationCookie(ResponseHead response, int place) {
        CookieConfig.Mode mode = affinity.config().mode();
        boolean edited = false;
        for (int field = 0, count = response.fieldCount();
                field < count && mode != CookieConfig.Mode.PASSIVE;
                field++) {
            long part = HeadPart.givenCookie(response, field, affinity.name().plain());
            if (part != HeadPart.MISSING) {
                String line = response.value(field);
                int from = HeadPart.start(part) - response.valueStart(field);
                int to = HeadPart.end(part) - response.valueStart(field);
                String rest = mode == CookieConfig.Mode.PREFIX ? "~" + line.substring(from) : line.substring(to);
                response.replace(
                        field,
                        SET_COOKIE,
                        line.substring(0, from) + new String(affinity.value(place), StandardCharsets.US_ASCII) + rest);
                edited = true;
            } else if (edited && !response.dropped(field) && SET_COOKIE.matches(response, field)) {
                response.replace(field, SET_COOKIE, response.value(field));
            }
        }
        if (edited) {
            // The cache would take an added cookie for the proxy's own, and store the response without it.
            response.adoptAdded();
            countGiven();
        }
    }

    private void countGiven() {
        pool.counters().affinity().given().increment();
        outcome = outcome == null ? AffinityOutcome.GIVEN : outcome;
    }

    Endpoint ownOrNull() {
        return own;
    }

    /** What has become of it; null for nothing. */
    AffinityOutcome outcomeOrNull() {
        return outcome;
    }
}
