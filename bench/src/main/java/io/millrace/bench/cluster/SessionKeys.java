package io.millrace.bench.cluster;

import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.key.KeyedHash;
import io.millrace.sessionsync.key.Mix;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * Clients by number, as a table of sessions knows them: the same ones for Millrace and HAProxy.
 *
 * <p>Threading: any thread.
 */
enum SessionKeys {
    /** IPv4 addresses that lie far apart. */
    SOURCES(KeyKind.IPV4),
    /** Cookies of 32 characters. */
    COOKIES(KeyKind.HASH64);

    /* Odd, so that no two numbers have one address. */
    private static final int SPREAD = 0x9e3779b1;
    private static final HexFormat HEX = HexFormat.of();
    private static final long SECRET = 0x0706050403020100L;

    private final KeyKind kind;

    SessionKeys(KeyKind kind) {
        this.kind = kind;
    }

    KeyKind kind() {
        return kind;
    }

    /** The table in a cluster: that of the pool {@code shop} of {@code bench/peers/sessions-millrace.yaml}. */
    long sharedTable() {
        return Mix.table("shop", kind);
    }

    static int address(int client) {
        return client * SPREAD;
    }

    static String cookie(int client) {
        return HEX.toHexDigits(Mix.of(client)) + HEX.toHexDigits(Mix.of(-client));
    }

    /** The key by which Millrace knows a client. */
    long key(int client) {
        if (this == SOURCES) {
            return Integer.toUnsignedLong(address(client));
        }
        byte[] text = cookie(client).getBytes(StandardCharsets.US_ASCII);
        return new KeyedHash(SECRET, ~SECRET).hash64(text, 0, text.length);
    }
}
