package io.millrace.proxy.backend.balance;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Keys of 64 bits by which clients, or what they ask for, are told apart when an endpoint is chosen by hash; the same on every node
 * and in every run.
 *
 * <p>Threading: any. Limits: nothing is allocated.
 * <br>Why not keyed by a secret: nodes must agree without talking. Who makes up keys that meet at one endpoint is held by the bound on
 * its load, not by the hash.
 */
public final class HashKey {

    /*
     * The finalizer of SplittableRandom (David Stafford's variant 13), once for each word: every bit of the input changes each bit of
     * the output with a chance of one half.
     */
    private static final VarHandle WORD = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    private HashKey() {}

    /** The key of an IPv4 address, as its 32 bits. */
    public static long ofIpv4(int address) {
        return mix(address + GOLDEN_RATIO);
    }

    /** The key of an IPv6 network, as the 64 bits that its addresses begin with. */
    public static long ofIpv6(long network) {
        return mix(network - GOLDEN_RATIO);
    }

    /** The key of {@code bytes[from, to)}. */
    public static long of(byte[] bytes, int from, int to) {
        long hash = (to - from) * GOLDEN_RATIO;
        int at = from;
        for (; to - at >= Long.BYTES; at += Long.BYTES) {
            hash = mix(hash ^ (long) WORD.get(bytes, at)) + GOLDEN_RATIO;
        }
        long rest = 0;
        for (int shift = 0; at < to; at++, shift += Byte.SIZE) {
            rest |= (bytes[at] & 0xFFL) << shift;
        }
        return mix(hash ^ rest);
    }

    /** The same for text with one character for each byte. */
    public static long of(String text) {
        long hash = text.length() * GOLDEN_RATIO;
        long word = 0;
        for (int at = 0; at < text.length(); at++) {
            word |= (text.charAt(at) & 0xFFL) << (at % Long.BYTES * Byte.SIZE);
            if (at % Long.BYTES == Long.BYTES - 1) {
                hash = mix(hash ^ word) + GOLDEN_RATIO;
                word = 0;
            }
        }
        return mix(hash ^ word);
    }

    /** The {@code step}-th of the keys that follow {@code key}, in an order of its own; 0 gives one that is as good as it is. */
    static long step(long key, int step) {
        return mix(key + step * GOLDEN_RATIO);
    }

    /** {@code key} as a place from 0 to below 1 that has nothing to do with which index it leads to. */
    public static double place(long key) {
        return fraction(mix(~key));
    }

    /** A hash as a fraction, 0 included, 1 not. */
    static double fraction(long hash) {
        return (hash >>> 11) * 0x1p-53;
    }

    /** A hash as a whole number from 0 to below {@code bound}, by its upper half. */
    static int below(int bound, long hash) {
        return (int) ((hash >>> 32) * bound >>> 32);
    }

    static long mix(long word) {
        long z = mixUpper(word);
        return z ^ (z >>> 31);
    }

    /** As {@link #mix} in the upper 31 bits, for a step less. */
    static long mixUpper(long word) {
        long z = (word ^ (word >>> 30)) * 0xBF58476D1CE4E5B9L;
        return (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    }
}
