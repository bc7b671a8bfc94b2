package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.backend.session.Tokens;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.AffinityConfig;
import io.millrace.proxy.config.AffinityConfig.OnDown;
import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.config.CookieConfig.Secure;
import io.millrace.proxy.config.PoolConfig;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The cookie by which clients of a pool stay with the endpoint that they were given: what it is called, what stands for whom, and how
 * it is given.
 *
 * <p>Threading: immutable.
 */
public final class CookieAffinity implements Affinity {

    private static final byte[] SECURE = ascii("; Secure");
    private static final byte[] NOTHING = {};

    private final CookieName name;
    private final boolean suffixed;
    private final Tokens tokens;
    private final Secure secure;
    private final byte[] attributes;
    private final boolean failsWhenDown;

    private final CookieConfig cookie;
    private final List<Endpoint> endpoints;

    /** The fixed values by place, with null for an endpoint that has a token; empty if all have one. */
    private final byte[][] values;

    /** Takes the tokens of the endpoints that {@code diff} keeps from {@code earlier}, which is null if it keeps none. */
    CookieAffinity(
            PoolConfig pool, PoolCookies cookies, List<Endpoint> endpoints, CookieAffinity earlier, ListDiff diff) {
        AffinityConfig config = pool.affinity();
        this.cookie = config.cookie();
        this.endpoints = endpoints;
        this.values = fixedValues(pool);
        this.name = new CookieName(pool);
        this.suffixed = cookies.suffixed().contains(pool.name());
        this.tokens = new Tokens(
                cookies.secretsOf(pool.name()),
                config.signedAs().isEmpty() ? List.of(pool.name()) : config.signedAs(),
                earlier == null ? null : earlier.tokens,
                diff,
                place -> endpoints.get(place).identity().hostAndPort());
        this.secure = cookie.secure();
        this.attributes = ascii(attributes(cookie));
        this.failsWhenDown = config.onDown() == OnDown.FAIL;
    }

    /** Of endpoints with the same value, as those of one host name, the first keeps it. */
    private static byte[][] fixedValues(PoolConfig pool) {
        Set<String> taken = new HashSet<>();
        byte[][] values = pool.zones().stream()
                .flatMap(zone -> zone.endpoints().stream())
                .map(each -> each.cookie() != null && taken.add(each.cookie()) ? ascii(each.cookie()) : null)
                .toArray(byte[][]::new);
        return taken.isEmpty() ? new byte[0][] : values;
    }

    private static String attributes(CookieConfig cookie) {
        String sameSite = cookie.sameSite().name();
        return "; Path=" + cookie.path()
                + (cookie.domain() == null ? "" : "; Domain=" + cookie.domain())
                + (cookie.maxAge() == null ? "" : "; Max-Age=" + cookie.maxAge().toSeconds())
                + (cookie.httpOnly() ? "; HttpOnly" : "")
                + "; SameSite=" + sameSite.charAt(0) + sameSite.substring(1).toLowerCase(Locale.ROOT)
                + (cookie.secure() == Secure.ALWAYS ? "; Secure" : "");
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    public CookieName name() {
        return name;
    }

    /** Whether new clients get the name with the pool's suffix. */
    public boolean suffixed() {
        return suffixed;
    }

    public CookieConfig config() {
        return cookie;
    }

    /** As {@link Tokens#find}, and also for fixed values. */
    public int find(byte[] bytes, int from, int to) {
        for (int place = 0; place < values.length; place++) {
            if (values[place] != null && Arrays.equals(values[place], 0, values[place].length, bytes, from, to)) {
                return Tokens.current(place);
            }
        }
        return tokens.find(bytes, from, to);
    }

    /** The endpoint of a result of {@link #find}; null if nothing was found. */
    public Endpoint endpointOrNull(int found) {
        return found < 0 ? null : endpoints.get(Tokens.endpoint(found));
    }

    /** What stands for the endpoint at {@code place}. Ownership: shared, not to be changed. */
    public byte[] value(int place) {
        return place < values.length && values[place] != null ? values[place] : tokens.of(place);
    }

    @Override
    public boolean failsWhenDown() {
        return failsWhenDown;
    }

    /**
     * The value of the Set-Cookie field that binds a client to the endpoint at {@code place} in the pool.
     *
     * @param overTls whether the client came over TLS
     */
    public byte[] binding(int place, boolean overTls, boolean withSuffix) {
        byte[] name = withSuffix ? this.name.suffixed() : this.name.plain();
        byte[] token = value(place);
        byte[] more = overTls && secure == Secure.AUTO ? SECURE : NOTHING;
        byte[] value = Arrays.copyOf(name, name.length + 1 + token.length + attributes.length + more.length);
        int at = name.length;
        value[at++] = '=';
        System.arraycopy(token, 0, value, at, token.length);
        at += token.length;
        System.arraycopy(attributes, 0, value, at, attributes.length);
        at += attributes.length;
        System.arraycopy(more, 0, value, at, more.length);
        return value;
    }
}
