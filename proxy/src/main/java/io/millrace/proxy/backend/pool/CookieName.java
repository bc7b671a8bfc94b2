package io.millrace.proxy.backend.pool;

import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.value.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;

/**
 * The two names of a pool's sticky cookie: the configured one, and that with the pool's suffix, as in
 * {@code LB-5f3a9c01}. A pool always reads both, so its clients stay when a reload changes which one it sets.
 *
 * <p>Browsers keep these names, so the suffix must be the same in every release.
 *
 * <p>Threading: immutable. Ownership: the arrays are shared, and must not be changed.
 */
@NullMarked
public final class CookieName {
    private static final int SUFFIX_DIGITS = 8;

    /** What a cookie in a request is to this pool. */
    public enum Match {
        NONE,
        PLAIN,
        SUFFIXED,
        /** The sticky cookie of another pool with the same configured name. */
        OTHER_POOL
    }

    private final byte[] plain;
    private final byte[] suffixed;
    private final boolean inserted;

    CookieName(PoolConfig pool) {
        CookieConfig cookie = pool.affinity().cookie();
        byte[] hash = Sha256.of(pool.cookieOwner().getBytes(StandardCharsets.UTF_8));
        String suffix = "-" + HexFormat.of().formatHex(hash, 0, SUFFIX_DIGITS / 2);
        plain = cookie.name().getBytes(StandardCharsets.US_ASCII);
        suffixed = (cookie.name() + suffix).getBytes(StandardCharsets.US_ASCII);
        inserted = cookie.mode() == CookieConfig.Mode.INSERT;
    }

    public byte[] plain() {
        return plain;
    }

    byte[] suffixed() {
        return suffixed;
    }

    /** Classifies the pair {@code name=value} in {@code bytes[from, to)}. */
    public Match match(byte[] bytes, int from, int to) {
        int plainEnd = from + plain.length;
        if (plainEnd >= to) {
            return Match.NONE;
        }
        if (bytes[plainEnd] == '=') {
            return begins(bytes, from, plain) ? Match.PLAIN : Match.NONE;
        }
        if (bytes[plainEnd] != '-' || !inserted || !hasDigits(bytes, plainEnd + 1, to) || !begins(bytes, from, plain)) {
            return Match.NONE;
        }
        return begins(bytes, from, suffixed) ? Match.SUFFIXED : Match.OTHER_POOL;
    }

    /** Where the value begins in a pair at {@code from} that has matched. */
    public int valueStart(Match match, int from) {
        return from + (match == Match.PLAIN ? plain : suffixed).length + 1;
    }

    private static boolean begins(byte[] bytes, int from, byte[] name) {
        return Arrays.equals(bytes, from, from + name.length, name, 0, name.length);
    }

    /** Whether the digits of a suffix and an equals sign stand at {@code from}. */
    private static boolean hasDigits(byte[] bytes, int from, int to) {
        int end = from + SUFFIX_DIGITS;
        if (end >= to || bytes[end] != '=') {
            return false;
        }
        for (int at = from; at < end; at++) {
            if (!HexFormat.isHexDigit(bytes[at])) {
                return false;
            }
        }
        return true;
    }
}
