package io.millrace.sessionsync.key;

/**
 * SipHash-2-4: a 64-bit hash of bytes under a secret key.
 *
 * <p>Threading: an instance belongs to one thread, since it keeps the state; it allocates nothing.
 * <br>Spec: Aumasson and Bernstein, "SipHash: a fast short-input PRF".
 * <br>Why: a plain hash would let a client look for cookies that meet in one key, or anybody who sees the wire try cookies.
 */
public final class KeyedHash {

    private final long k0;
    private final long k1;
    private long v0;
    private long v1;
    private long v2;
    private long v3;
    /** A hash under the 128-bit key whose first eight bytes, the least first, are {@code k0}, and the others {@code k1}. */
    public KeyedHash(long k0, long k1) {
        this.k0 = k0;
        this.k1 = k1;
    }

    /** The 64-bit hash of {@code length} bytes from {@code from} on. */
    public long hash64(byte[] bytes, int from, int length) {
        start();
        absorb(bytes, from, length);
        return result64();
    }

    /** The 64-bit hash of the eight bytes of a number, the least first. */
    public long hash64(long number) {
        start();
        word(number);
        word((long) Long.BYTES << 56);
        return result64();
    }

    private long result64() {
        v2 ^= 0xff;
        rounds(4);
        return v0 ^ v1 ^ v2 ^ v3;
    }

    private void start() {
        v0 = k0 ^ 0x736f6d6570736575L;
        v1 = k1 ^ 0x646f72616e646f6dL;
        v2 = k0 ^ 0x6c7967656e657261L;
        v3 = k1 ^ 0x7465646279746573L;
    }

    private void absorb(byte[] bytes, int from, int length) {
        int end = from + length;
        int at = from;
        for (; end - at >= 8; at += 8) {
            word(littleEndian(bytes, at, 8));
        }
        word((long) length << 56 | littleEndian(bytes, at, end - at));
    }

    private void word(long word) {
        v3 ^= word;
        rounds(2);
        v0 ^= word;
    }

    private static long littleEndian(byte[] bytes, int from, int length) {
        long word = 0;
        for (int i = 0; i < length; i++) {
            word |= (bytes[from + i] & 0xffL) << 8 * i;
        }
        return word;
    }

    private void rounds(int count) {
        for (int i = 0; i < count; i++) {
            v0 += v1;
            v2 += v3;
            v1 = Long.rotateLeft(v1, 13) ^ v0;
            v3 = Long.rotateLeft(v3, 16) ^ v2;
            v0 = Long.rotateLeft(v0, 32);
            v2 += v1;
            v0 += v3;
            v1 = Long.rotateLeft(v1, 17) ^ v2;
            v3 = Long.rotateLeft(v3, 21) ^ v0;
            v2 = Long.rotateLeft(v2, 32);
        }
    }
}
