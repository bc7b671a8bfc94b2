package io.millrace.proxy.backend.session;

import io.millrace.healthcheck.ListDiff;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.function.IntFunction;

/**
 * The tokens that stand for the endpoints of one pool: names that nobody without the secret can make up, and that say nothing.
 *
 * <p>Everyday picture: the number of a cloakroom ticket. It leads to a coat, but only in that cloakroom, and tells nothing of it.
 *
 * <p>Threading: immutable. Time: a look-up takes no cryptography and allocates nothing.
 * <br>Limits: for each endpoint, 32 bytes for each secret and pool name at most, and 80 for its token.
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

    /** The token to give out for an endpoint, and the two halves of each accepted one. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Signed(byte[] token, long[] codes) {}

    private final Signed[] endpoints;

    /** How many tokens are accepted for each endpoint: one for each secret and pool name. */
    private final int variants;

    /** By slot, the endpoint times {@link #variants}, plus the variant, counted from 1. */
    private final int[] found;

    private final int mask;

    /**
     * @param pools the names whose tokens are accepted. The first makes those that are given out
     * @param earlier has the tokens of the endpoints that {@code diff} keeps, by the same secrets and names; null if it keeps none
     * @param addresses gives those of the added endpoints; of those that are the same, the first one is meant
     */
    public Tokens(Secrets secrets, List<String> pools, Tokens earlier, ListDiff diff, IntFunction<String> addresses) {
        this.endpoints = diff.carry(
                earlier == null ? new Signed[0] : earlier.endpoints,
                endpoint -> sign(secrets, pools, addresses.apply(endpoint)));
        this.variants = secrets.count() * pools.size();
        this.found = new int[Integer.highestOneBit(Math.max(1, endpoints.length * variants)) * 4];
        this.mask = found.length - 1;
        for (int endpoint = 0; endpoint < endpoints.length; endpoint++) {
            long[] codes = endpoints[endpoint].codes();
            for (int variant = 0; variant < variants; variant++) {
                int slot = slot(codes[2 * variant], codes[2 * variant + 1]);
                found[slot] = found[slot] == 0 ? 1 + endpoint * variants + variant : found[slot];
            }
        }
    }

    private static Signed sign(Secrets secrets, List<String> pools, String address) {
        long[] codes = new long[2 * secrets.count() * pools.size()];
        byte[] token = null;
        int at = 0;
        for (int secret = 0; secret < secrets.count(); secret++) {
            for (String pool : pools) {
                ByteBuffer code = secrets.code(secret, pool, address);
                codes[at++] = code.getLong(0);
                codes[at++] = code.getLong(8);
                token = token == null ? text(code) : token;
            }
        }
        return new Signed(token, codes);
    }

    private static byte[] text(ByteBuffer code) {
        ByteBuffer text = Base64.getUrlEncoder().withoutPadding().encode(code.duplicate());
        return StandardCharsets.US_ASCII.decode(text).toString().getBytes(StandardCharsets.US_ASCII);
    }

    private boolean has(int entry, long high, long low) {
        long[] codes = endpoints[entry / variants].codes();
        int at = 2 * (entry % variants);
        return codes[at] == high && codes[at + 1] == low;
    }

    /* Where it stands, or would. */
    private int slot(long high, long low) {
        int slot = (int) low & mask;
        while (found[slot] != 0 && !has(found[slot] - 1, high, low)) {
            slot = slot + 1 & mask;
        }
        return slot;
    }

    /** The token to give out for an endpoint. Ownership: shared, not to be changed. */
    public byte[] of(int endpoint) {
        return endpoints[endpoint].token();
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
        int entry = wrong < 0 ? NONE : found[slot(high, low)] - 1;
        return entry < 0 ? NONE : current(entry / variants) | Math.min(1, entry % variants);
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
