package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The keys that seal the session tickets of one listener. A key issues tickets for one rotation time at most, and opens them for
 * twice that time.
 *
 * <p>Why: whoever learns a key can read every TLS 1.2 connection whose ticket it sealed, so keys are never written to disk. Nodes
 * that have exchanged their keys all issue with the oldest one that still may, so a node that starts displaces no key in use.
 *
 * <p>Threading: any. Time: monotonic nanoseconds. Limits: {@value #MAX_KEYS} keys that may issue, and as many older ones.
 */
final class TicketKeys {
    private static final int NAME_BYTES = 16;
    private static final int SECRET_BYTES = 16;
    private static final int MAX_KEYS = 16;
    /** A key from further in the future would return from the peers each time that it has expired here. */
    private static final long MAX_SKEW_MILLIS = TimeUnit.MINUTES.toMillis(5);

    private static final Comparator<Key> OLDEST_FIRST =
            Comparator.comparingLong(Key::madeMillis).thenComparing(Key::name, Arrays::compare);

    private final SecureRandom random;
    private final long rotationNanos;
    private List<Key> keys;

    /**
     * One key.
     *
     * @param name by which a ticket says which key it needs
     * @param madeMillis on the wall clock of the node that made it
     */
    record Key(byte[] name, byte[] hmac, byte[] aes, long madeNanos, long madeMillis) {
        private void writeSecrets(DataOutput out) throws IOException {
            out.write(name);
            out.write(hmac);
            out.write(aes);
        }

        private static Key read(DataInputStream in, long madeNanos, long madeMillis) throws IOException {
            return new Key(read(in, NAME_BYTES), read(in, SECRET_BYTES), read(in, SECRET_BYTES), madeNanos, madeMillis);
        }

        private static byte[] read(DataInputStream in, int count) throws IOException {
            byte[] bytes = new byte[count];
            in.readFully(bytes);
            return bytes;
        }

        @Override
        public String toString() {
            return "Key";
        }
    }

    TicketKeys(SecureRandom random, long rotationNanos, long nowNanos) {
        this.random = random;
        this.rotationNanos = rotationNanos;
        this.keys = List.of(newKey(nowNanos));
    }

    /** Keys that go on from these with another time of rotation. */
    synchronized TicketKeys withRotation(long otherRotationNanos) {
        TicketKeys same = new TicketKeys(random, otherRotationNanos, 0);
        same.keys = keys;
        return same;
    }

    /** The first one issues tickets. */
    synchronized List<Key> keys() {
        return keys;
    }

    /** Drops the keys that have expired, and makes one if none may issue. Returns whether the keys have changed. */
    synchronized boolean rotate(long nowNanos) {
        return keep(keys, nowNanos);
    }

    private boolean keep(List<Key> candidates, long nowNanos) {
        List<Key> next = new ArrayList<>(aged(candidates, nowNanos, Long.MIN_VALUE, rotationNanos));
        if (next.isEmpty()) {
            next.add(newKey(nowNanos));
        }
        next.addAll(aged(candidates, nowNanos, rotationNanos, 2 * rotationNanos));
        boolean changed = !next.equals(keys);
        keys = List.copyOf(next);
        return changed;
    }

    private static List<Key> aged(List<Key> all, long nowNanos, long fromNanos, long toNanos) {
        return all.stream()
                .filter(key -> nowNanos - key.madeNanos() >= fromNanos && nowNanos - key.madeNanos() < toNanos)
                .sorted(OLDEST_FIRST)
                .limit(MAX_KEYS)
                .toList();
    }

    /** Writes the keys for the other nodes of a cluster. */
    synchronized void share(DataOutput out) throws IOException {
        out.writeByte(keys.size());
        for (Key key : keys) {
            out.writeLong(key.madeMillis());
            key.writeSecrets(out);
        }
    }

    /** Adds the keys that another node has written with {@link #share}. Returns whether the keys have changed. */
    synchronized boolean merge(DataInputStream in, long nowNanos, long nowMillis) throws IOException {
        List<Key> all = new ArrayList<>(keys);
        for (int left = in.readUnsignedByte(); left > 0; left--) {
            long madeMillis = in.readLong();
            long ageMillis = nowMillis - madeMillis;
            Key key = Key.read(in, nowNanos - TimeUnit.MILLISECONDS.toNanos(Math.max(0, ageMillis)), madeMillis);
            if (ageMillis >= -MAX_SKEW_MILLIS
                    && all.stream().noneMatch(known -> Arrays.equals(known.name(), key.name()))) {
                all.add(key);
            }
        }
        return keep(all, nowNanos);
    }

    /** Writes the keys for a successor process, which reads the same monotonic clock. */
    synchronized void write(DataOutput out) throws IOException {
        out.writeLong(keys.get(0).madeNanos());
        out.writeByte(keys.size());
        for (Key key : keys) {
            key.writeSecrets(out);
        }
        for (Key key : keys) {
            out.writeLong(key.madeNanos());
            out.writeLong(key.madeMillis());
        }
    }

    /** Replaces the keys with those that a predecessor has written. One that shared no keys sends only the first one's time. */
    synchronized void inherit(DataInputStream in) throws IOException {
        long firstNanos = in.readLong();
        List<Key> inherited = new ArrayList<>();
        for (int count = in.readByte(); inherited.size() < count; ) {
            long madeNanos = firstNanos - inherited.size() * rotationNanos;
            long ageMillis = TimeUnit.NANOSECONDS.toMillis(NanoClock.now() - madeNanos);
            inherited.add(Key.read(in, madeNanos, WallClock.source().millis() - ageMillis));
        }
        for (int i = 0; i < inherited.size() && in.available() > 0; i++) {
            Key key = inherited.get(i);
            inherited.set(i, new Key(key.name(), key.hmac(), key.aes(), in.readLong(), in.readLong()));
        }
        keys = List.copyOf(inherited);
    }

    private Key newKey(long nowNanos) {
        return new Key(
                bytes(NAME_BYTES),
                bytes(SECRET_BYTES),
                bytes(SECRET_BYTES),
                nowNanos,
                WallClock.source().millis());
    }

    private byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }
}
