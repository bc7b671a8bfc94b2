package io.millrace.proxy.feature.capacity;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The requests per second that endpoints served when they were last saturated, over all nodes of a cluster.
 *
 * <p>Only shares of the same saturation add up. Otherwise a standby node that takes over would double the figure. Each
 * node keeps and repeats the shares of the others, so that the sum outlives a node.
 *
 * <p>Threading: any thread. Time: an argument. Limits: {@value #MAX_SHARES} shares; further ones are ignored.
 */
@NullMarked
final class LearnedCapacity {
    private static final int VERSION = 1;
    private static final int MAX_SHARES = 50_000;
    private static final int MAX_NAME_LENGTH = 512;
    private static final int MAX_ENTRY_BYTES = 4096;
    private static final double MAX_PER_SECOND = 1e9;
    private static final long TOGETHER_MILLIS = TimeUnit.SECONDS.toMillis(30);

    /** As long as the peak demand. Servers and releases change, and an old figure would refuse drills. */
    private static final long KEEP_MILLIS = TimeUnit.HOURS.toMillis(24);

    /** What one node got from a saturated endpoint, which is named by {@link #key}. */
    record Share(String node, String endpoint, double perSecond, long atMillis) {}

    private record Source(String node, String endpoint) {}

    private final Map<Source, Share> shares = new HashMap<>();

    static String key(String pool, String address) {
        return pool + " " + address;
    }

    synchronized void add(Share share) {
        Source source = new Source(share.node(), share.endpoint());
        if (shares.size() < MAX_SHARES || shares.containsKey(source)) {
            shares.merge(source, share, (old, next) -> next.atMillis() > old.atMillis() ? next : old);
        }
    }

    /** Forgets the shares that are too old, from before a reset, or from an earlier saturation. */
    synchronized void expire(long resetMillis, long nowMillis) {
        long oldestMillis = Math.max(resetMillis, nowMillis - KEEP_MILLIS);
        shares.values()
                .removeIf(share -> share.atMillis() <= oldestMillis || share.atMillis() > nowMillis + TOGETHER_MILLIS);
        Map<String, Long> latest = new HashMap<>();
        shares.values().forEach(share -> latest.merge(share.endpoint(), share.atMillis(), Math::max));
        shares.values()
                .removeIf(share -> latest.getOrDefault(share.endpoint(), 0L) - share.atMillis() > TOGETHER_MILLIS);
    }

    /** Takes this second's shares and the {@link #message} of each peer in one step, so no reader sees expired ones. */
    synchronized void update(List<Share> own, Collection<ByteBuffer> peers, long resetMillis, long nowMillis) {
        own.forEach(this::add);
        peers.forEach(message -> decode(message).forEach(this::add));
        expire(resetMillis, nowMillis);
    }

    synchronized Map<String, Double> byEndpoint() {
        return shares.values().stream().collect(Collectors.toMap(Share::endpoint, Share::perSecond, Double::sum));
    }

    synchronized List<Share> shares() {
        return List.copyOf(shares.values());
    }

    /** Shares that do not fit are left out, those of other nodes first. */
    byte[] message(String ownNode, int maxBytes) {
        List<Share> ordered = new ArrayList<>(shares());
        ordered.sort(Comparator.comparing(share -> !share.node().equals(ownNode)));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(VERSION);
            for (int i = 0; i < ordered.size() && out.size() < maxBytes - MAX_ENTRY_BYTES; i++) {
                Share share = ordered.get(i);
                out.writeUTF(share.node());
                out.writeUTF(share.endpoint());
                out.writeDouble(share.perSecond());
                out.writeLong(share.atMillis());
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }

    /** Empty for a message that is damaged or of another version. */
    private static List<Share> decode(ByteBuffer message) {
        byte[] bytes = new byte[message.remaining()];
        message.duplicate().get(bytes);
        List<Share> decoded = new ArrayList<>();
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            boolean known = in.readByte() == VERSION;
            while (known && in.available() > 0) {
                decoded.add(new Share(in.readUTF(), in.readUTF(), in.readDouble(), in.readLong()));
            }
        } catch (IOException damaged) {
            return List.of();
        }
        return decoded.stream().allMatch(LearnedCapacity::isValid) ? decoded : List.of();
    }

    private static boolean isValid(Share share) {
        return share.perSecond() > 0
                && share.perSecond() <= MAX_PER_SECOND
                && share.node().length() + share.endpoint().length() <= MAX_NAME_LENGTH;
    }
}
