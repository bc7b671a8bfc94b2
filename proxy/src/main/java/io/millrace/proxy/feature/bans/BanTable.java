package io.millrace.proxy.feature.bans;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The active bans. A change costs the same however many there are, and a lookup one hash for each prefix length in use.
 *
 * <p>Threading: the public methods on any thread, without a lock; the others under the lock of {@link Bans}.
 */
@NullMarked
public final class BanTable {

    private static final Comparator<Ban> BY_VERSION =
            Comparator.comparingLong(Ban::version).thenComparing(Ban::block);

    /** The prefix lengths of one address family. */
    private static final class Lengths {
        private final int[] counts = new int[129];
        private volatile List<Integer> used = List.of();

        void count(int bits, int change) {
            boolean wasUsed = counts[bits] > 0;
            counts[bits] += change;
            if (wasUsed != (counts[bits] > 0)) {
                used = IntStream.range(0, counts.length)
                        .filter(each -> counts[each] > 0)
                        .boxed()
                        .toList();
            }
        }
    }

    private final Map<Block, Ban> byBlock = new ConcurrentHashMap<>();
    private final NavigableSet<Ban> byEnd =
            new TreeSet<>(Comparator.comparingLong(Ban::untilMillis).thenComparing(Ban::block));
    private final NavigableSet<Ban> byVersion = new TreeSet<>(BY_VERSION);
    private final Lengths ipv4Lengths = new Lengths();
    private final Lengths ipv6Lengths = new Lengths();
    private final List<Consumer<Block>> followers = new CopyOnWriteArrayList<>();

    /** Whether a ban holds this address of 4 or 16 bytes. */
    public boolean covers(byte[] address) {
        Block client = Block.of(address);
        List<Integer> lengths = prefixLengths(client.ipv4());
        for (int i = 0; i < lengths.size(); i++) {
            if (byBlock.containsKey(client.widenedTo(lengths.get(i)))) {
                return true;
            }
        }
        return false;
    }

    /** Those of the banned blocks of one family, in ascending order. */
    public List<Integer> prefixLengths(boolean ipv4) {
        return (ipv4 ? ipv4Lengths : ipv6Lengths).used;
    }

    public Stream<Block> blocks() {
        return byBlock.keySet().stream();
    }

    /** The wall time at which the ban of exactly this block ends; 0 without one. */
    public long untilMillis(Block block) {
        Ban ban = get(block);
        return ban == null ? 0 : ban.untilMillis();
    }

    public int size() {
        return byBlock.size();
    }

    /** Adds a follower, which gets each block whose ban has begun, changed or ended. It must not block. */
    public void follow(Consumer<Block> follower) {
        followers.add(follower);
    }

    @Nullable
    Ban get(Block block) {
        return byBlock.get(block);
    }

    /** Sets the ban of a block, or removes it for null. */
    void set(Block block, @Nullable Ban next) {
        Ban before = next == null ? byBlock.remove(block) : byBlock.put(block, next);
        if (before != null) {
            byEnd.remove(before);
            byVersion.remove(before);
        }
        if (next != null) {
            byEnd.add(next);
            byVersion.add(next);
        }
        (block.ipv4() ? ipv4Lengths : ipv6Lengths)
                .count(block.prefixBits(), (next == null ? 0 : 1) - (before == null ? 0 : 1));
        followers.forEach(follower -> follower.accept(block));
    }

    /** The bans that hold all of this block, the widest first. */
    List<Ban> covering(Block block) {
        return prefixLengths(block.ipv4()).stream()
                .filter(bits -> bits <= block.prefixBits())
                .flatMap(bits -> Stream.ofNullable(get(block.widenedTo(bits))))
                .toList();
    }

    Collection<Ban> newestFirst() {
        return byVersion.reversed();
    }

    /** The bans that hold this block or lie within it, the newest first. A single address needs no scan. */
    List<Ban> overlapping(Block block) {
        Stream<Ban> candidates =
                block.isAddress() ? covering(block).stream().sorted(BY_VERSION.reversed()) : newestFirst().stream();
        return candidates.filter(ban -> block.overlaps(ban.block())).toList();
    }

    List<Ban> expiredAt(long wallMillis) {
        return byEnd.stream().takeWhile(ban -> ban.untilMillis() <= wallMillis).toList();
    }
}
