package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.net.loop.Seeds;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a token as the key of a map. Each worker has one that points into the request's head, so a look-up
 * copies nothing. Maps hold only a {@link #copy}, which never changes.
 */
@NullMarked
final class TokenBytes implements AutoCloseable {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final byte[] NONE = {};

    /** What {@link #hashCode} covers. Verified tokens differ there, because they end with their signature. */
    private static final int TAIL_BYTES = 32;

    /* Secret, so that a client can neither cause collisions nor time the comparison with another client's token. */
    private static final long FIRST_SEED = Seeds.next();
    private static final long SECOND_SEED = Seeds.next();

    private byte[] bytes = NONE;
    private int from;
    private int to;
    private int hash;

    TokenBytes pointAt(byte[] source, int start, int end) {
        bytes = source;
        from = start;
        to = end;
        hash = hash(source, Math.max(start, end - TAIL_BYTES), end);
        return this;
    }

    /** For maps of unverified tokens, whose ends a client can make all the same. */
    int wholeHash() {
        return hash(bytes, from, to);
    }

    private static int hash(byte[] source, int start, int end) {
        long state = FIRST_SEED;
        int at = start;
        for (; at + 16 <= end; at += 16) {
            state = mix((long) LONGS.get(source, at) ^ SECOND_SEED, (long) LONGS.get(source, at + 8) ^ state);
        }
        for (; at < end; at++) {
            state = mix(source[at] ^ SECOND_SEED, state);
        }
        return Long.hashCode(state);
    }

    private static long mix(long left, long right) {
        return Math.multiplyHigh(left, right) ^ (left * right);
    }

    TokenBytes copy() {
        return new TokenBytes().pointAt(Arrays.copyOfRange(bytes, from, to), 0, length());
    }

    int length() {
        return to - from;
    }

    String text() {
        return new String(bytes, from, length(), ISO_8859_1);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TokenBytes token
                && hash == token.hash
                && Arrays.equals(bytes, from, to, token.bytes, token.from, token.to);
    }

    @Override
    public int hashCode() {
        return hash;
    }

    @Override
    public void close() {
        // It holds nothing but heap.
    }
}
