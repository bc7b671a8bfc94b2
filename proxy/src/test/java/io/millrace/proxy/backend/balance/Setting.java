package io.millrace.proxy.backend.balance;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;

/** Candidates, loads and latencies by index that a test sets by hand. */
final class Setting implements Candidates, Loads, Latencies {
    final Set<Integer> leftOut = new HashSet<>();
    final int[] active;
    final double[] nanos;
    private int looks = 1;

    Setting(int size) {
        this.active = new int[size];
        this.nanos = new double[size];
        Arrays.fill(nanos, -1);
    }

    static WeightGroups groups(int... weights) {
        return WeightGroups.of(indexes(weights.length), weights);
    }

    static int[] indexes(int size) {
        return IntStream.range(0, size).toArray();
    }

    /** Identities that are a function of the index. */
    static long[] identities(int size) {
        return IntStream.range(0, size).mapToLong(Setting::identity).toArray();
    }

    static long identity(int index) {
        byte[] text = ("10.0." + index / 250 + "." + index % 250 + ":8080").getBytes();
        return HashKey.of(text, 0, text.length);
    }

    static HashMembers members(int... weights) {
        return HashMembers.of(indexes(weights.length), weights, identities(weights.length));
    }

    /** Lets everybody see what has changed. */
    void lookAnew() {
        looks++;
    }

    @Override
    public boolean tryTake(int index) {
        return eligible(index);
    }

    @Override
    public boolean eligible(int index) {
        return !leftOut.contains(index);
    }

    @Override
    public int active(int index) {
        return active[index];
    }

    @Override
    public int look() {
        return looks;
    }

    @Override
    public double nanos(int index) {
        return nanos[index];
    }
}
