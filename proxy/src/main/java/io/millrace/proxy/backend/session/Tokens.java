package io.millrace.proxy.backend.session;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * The tokens that stand for the endpoints of one pool: names that nobody without the secret can make up, and that say nothing.
 *
 * <p>Everyday picture: the number of a cloakroom ticket. It leads to a coat, but only in that cloakroom, and tells nothing of it.
 *
 * <p>Threading: immutable. Time: a look-up takes no cryptography and allocates nothing.
 * <br>Limits: for each endpoint, 48 bytes for each secret and pool name at most, and one token.
 * <br>Why a token for each endpoint, and not for each client: what a client brings is compared with what there is, so a forged
 * one is found out by not being there. Clients of one endpoint have the same one; it says no more than which of them have met there.
 */
public final class Tokens {

    /*
     * A token is the first 128 bits of HMAC-SHA256 over the pool and the address, in base64url without padding: 22 characters, of which
     * the last one carries two bits, so that four in sixty-four may stand there.
     *
     * Look-ups go by open addressing over the second half of it, which is as good as random; the table is never more than half full.
     */
    public static final int LENGTH = 22;

    private static final int NONE = -1;
    private static final byte[] VALUES = values();
    private static final int LAST_SPARE_BITS = 0xf;

    private final byte[][] tokens;
    private final long[] codes;
    private final int[] found;
    private final int mask;

    /**
     * @param pools the names whose tokens are accepted. The first makes those that are given out
     * @param endpoints their addresses; of those that are the same, the first one is meant
     */
    public Tokens(Secrets secrets, List<String> pools, List<String> endpoints) {
        int size = Integer.highestOneBit(Math.max(1, endpoints.size() * secrets.count() * pools.size())) * 4;
        this.tokens = new byte[endpoints.size()][];
        this.codes = new long[2 * size];
        this.found = new int[size];
        this.mask = size - 1;
        for (int endpoint = 0; endpoint < tokens.length; endpoint++) {
            for (int secret = 0; secret < secrets.count(); secret++) {
                for (String pool : pools) {
                    ByteBuffer code = secrets.code(secret, pool, endpoints.get(endpoint));
                    put(code.getLong(0), code.getLong(8), 1 + (endpoint << 1 | (tokens[endpoint] == null ? 0 : 1)));
                    if (tokens[endpoint] == null) {
                        tokens[endpoint] = text(code);
                    }
                }
            }
        }
    }

    private static byte[] text(ByteBuffer code) {
        ByteBuffer text = Base64.getUrlEncoder().withoutPadding().encode(code.duplicate());
        return StandardCharsets.US_ASCII.decode(text).toString().getBytes(StandardCharsets.US_ASCII);
    }

    private void put(long high, long low, int what) {
        int slot = slot(high, low);
        if (found[slot] == 0) {
            codes[2 * slot] = high;
            codes[2 * slot + 1] = low;
            found[slot] = what;
        }
    }

    /* Where it stands, or would. */
    private int slot(long high, long low) {
        int slot = (int) low & mask;
        while (found[slot] != 0 && (codes[2 * slot] != high || codes[2 * slot + 1] != low)) {
            slot = slot + 1 & mask;
        }
        return slot;
    }

    /** The token to give out for an endpoint. Ownership: shared, not to be changed. */
    public byte[] of(int endpoint) {
        return tokens[endpoint];
    }

    /** What {@code bytes[from, to)} stands for, to be asked by {@link #endpoint} and {@link #outdated}; below 0 for nothing. */
    public int find(byte[] bytes, int from, int to) {
        if (to - from != LENGTH) {
            return NONE;
        }
        long high = 0;
        long low = 0;
        int wrong = 0;
        for (int i = 0; i < LENGTH; i++) {
            int value = VALUES[bytes[from + i] & 0xff];
            wrong |= value;
            int bits = i == LENGTH - 1 ? 2 : 6;
            wrong |= i == LENGTH - 1 ? -(value & LAST_SPARE_BITS) : 0;
            high = high << bits | low >>> Long.SIZE - bits;
            low = low << bits | (value & 0x3f) >>> 6 - bits;
        }
        return wrong < 0 ? NONE : found[slot(high, low)] - 1;
    }

    /** The result of {@link #find} for an endpoint's current token. */
    public static int current(int endpoint) {
        return endpoint << 1;
    }

    /** The endpoint, by its place in the list, that something found stands for. */
    public static int endpoint(int found) {
        return found >> 1;
    }

    /** Whether what was found was made with a secret or pool name that makes no new ones. */
    public static boolean outdated(int found) {
        return (found & 1) != 0;
    }

    private static byte[] values() {
        byte[] values = new byte[256];
        Arrays.fill(values, (byte) NONE);
        String digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
        for (int value = 0; value < digits.length(); value++) {
            values[digits.charAt(value)] = (byte) value;
        }
        return values;
    }
}
