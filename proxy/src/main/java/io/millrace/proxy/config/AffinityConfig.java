package io.millrace.proxy.config;

import java.util.List;

/**
 * How clients of a pool stay with the endpoint that they were given.
 *
 * @param cookie the cookie that names it; null for a pool whose clients are known by a table
 * @param table what they are known by; null for a pool with a cookie
 * @param onDown what becomes of a request whose endpoint cannot be used
 * @param signedAs the pool names whose cookies it accepts, of which the first signs new ones; empty for its own name
 * @param cookieOwner the name of all pools that accept each other's cookies; null for a pool by itself
 */
public record AffinityConfig(
        CookieConfig cookie, TableConfig table, OnDown onDown, List<String> signedAs, String cookieOwner) {

    public AffinityConfig(CookieConfig cookie, TableConfig table, OnDown onDown) {
        this(cookie, table, onDown, List.of(), null);
    }

    /** What becomes of a request whose endpoint cannot be used. */
    public enum OnDown {
        /** Another endpoint takes it, and its client from then on. */
        REBIND,
        /** It fails, for applications whose state is nowhere else. */
        FAIL
    }
}
