package io.millrace.proxy.net.tls;

import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * The keys that seal session tickets: the newest makes tickets, the one before it still opens them.
 *
 * <p>Why: who learns a key can read every TLS 1.2 connection whose ticket it sealed, so keys are made here, are never written down,
 * and are forgotten after twice their time. All certificates of a listener share them, so that a client comes back whichever it got.
 *
 * <p>Threading: any. Time: monotonic nanoseconds.
 */
final class TicketKeys {

    private static final int NAME_BYTES = 16;
    private static final int SECRET_BYTES = 16;

    private final SecureRandom random;
    private final long rotationNanos;
    private long newestNanos;
    private List<Key> keys;

    /**
     * One key.
     *
     * @param name by which a ticket says which key it needs
     */
    record Key(byte[] name, byte[] hmac, byte[] aes) {
        @Override
        public String toString() {
            return "Key";
        }
    }

    TicketKeys(SecureRandom random, long rotationNanos, long nowNanos) {
        this.random = random;
        this.rotationNanos = rotationNanos;
        this.newestNanos = nowNanos;
        this.keys = List.of(newKey());
    }

    /** Keys that go on from these with another time of rotation. */
    synchronized TicketKeys withRotation(long otherRotationNanos) {
        TicketKeys same = new TicketKeys(random, otherRotationNanos, newestNanos);
        same.keys = keys;
        return same;
    }

    /** The newest first; one or two. */
    synchronized List<Key> keys() {
        return keys;
    }

    /** Puts a new key in front when the newest is old enough; whether it did. */
    synchronized boolean rotate(long nowNanos) {
        long age = nowNanos - newestNanos;
        if (age < rotationNanos) {
            return false;
        }
        keys = age < 2 * rotationNanos ? List.of(newKey(), keys.get(0)) : List.of(newKey());
        newestNanos = nowNanos;
        return true;
    }

    /** Writes the keys for a successor process, which reads the same monotonic clock. */
    synchronized void write(DataOutput out) throws IOException {
        out.writeLong(newestNanos);
        out.writeByte(keys.size());
        for (Key key : keys) {
            out.write(key.name());
            out.write(key.hmac());
            out.write(key.aes());
        }
    }

    /** Replaces the keys with those that a predecessor has written. */
    synchronized void inherit(DataInputStream in) throws IOException {
        newestNanos = in.readLong();
        List<Key> inherited = new ArrayList<>();
        for (int left = in.readByte(); left > 0; left--) {
            inherited.add(new Key(in.readNBytes(NAME_BYTES), in.readNBytes(SECRET_BYTES), in.readNBytes(SECRET_BYTES)));
        }
        keys = List.copyOf(inherited);
    }

    private Key newKey() {
        return new Key(bytes(NAME_BYTES), bytes(SECRET_BYTES), bytes(SECRET_BYTES));
    }

    private byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }
}
