package io.millrace.sessionsync.shared;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.key.Mix;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One decision about one subject. Of two records with the same {@link RecordKey}, the later in {@link #ORDER} wins.
 *
 * @param version a {@link HybridClock} version, above that of every record its writer had seen
 * @param value null for a tombstone, which clears the subject
 * @param untilMillis the wall time at which it expires, or {@link #FOREVER}
 */
@NullMarked
public record SharedRecord(
        RecordKey key, long version, @Nullable String value, Author author, long untilMillis) {

    /** The {@code untilMillis} of a record that does not expire. */
    public static final long FOREVER = Long.MAX_VALUE;

    /** The longest text in any component. */
    public static final int MAX_CHARS = 1_024;

    /** A total order that is the same on every node: by version, and by content between concurrent writes. */
    public static final Comparator<SharedRecord> ORDER =
            Comparator.comparingLong(SharedRecord::version).thenComparingLong(SharedRecord::fingerprint);

    /** Leaves room for later versions whatever a peer or a file has claimed. */
    private static final long MAX_VERSION = 1L << 62;

    /**
     * What a record is about. Nodes store and forward kinds that they do not know.
     *
     * @param kind the feature that owns the record
     * @param subject unique within the kind
     */
    public record RecordKey(String kind, String subject) {
        public RecordKey {
            requireShort("kind", kind);
            requireShort("subject", subject);
        }

        long hash() {
            return Mix.of(Mix.name(kind), Mix.name(subject));
        }
    }

    /**
     * Who wrote a record, and why.
     *
     * @param node the node that took the decision
     * @param by the user or component
     * @param from the user's address; may be empty
     * @param reason may be empty
     * @param atMillis wall time
     */
    public record Author(String node, String by, String from, String reason, long atMillis) {
        public Author {
            requireShort("node", node);
            requireShort("by", by);
            requireShort("from", from);
            requireShort("reason", reason);
        }

        private long hash() {
            long who = Mix.of(Mix.name(node), Mix.of(Mix.name(by), Mix.name(from)));
            return Mix.of(who, Mix.of(Mix.name(reason), atMillis));
        }
    }

    public SharedRecord {
        if (version <= 0 || version > MAX_VERSION) {
            throw new IllegalArgumentException("version " + version + " (expected: 1.." + MAX_VERSION + ")");
        }
        if (value != null) {
            requireShort("value", value);
        }
    }

    /** Whether it is neither a tombstone nor expired. An inactive record still supersedes earlier ones. */
    public boolean activeAt(long wallMillis) {
        return value != null && wallMillis < untilMillis;
    }

    /** Writes it as it is sent to peers. */
    public void write(DataOutput out) throws IOException {
        out.writeUTF(key.kind());
        out.writeUTF(key.subject());
        out.writeLong(version);
        out.writeBoolean(value != null);
        if (value != null) {
            out.writeUTF(value);
        }
        out.writeUTF(author.node());
        out.writeUTF(author.by());
        out.writeUTF(author.from());
        out.writeUTF(author.reason());
        out.writeLong(author.atMillis());
        out.writeLong(untilMillis);
    }

    /** Reads what {@link #write} wrote. Errors: {@link IllegalArgumentException} for a value out of range. */
    public static SharedRecord read(DataInput in) throws IOException {
        RecordKey key = new RecordKey(readCommon(in), in.readUTF());
        long version = in.readLong();
        String value = in.readBoolean() ? readCommon(in) : null;
        Author author = new Author(readCommon(in), readCommon(in), readCommon(in), readCommon(in), in.readLong());
        return new SharedRecord(key, version, value, author, in.readLong());
    }

    /** Most records of a bulk map have the same texts, which would take half of its memory. */
    private static String readCommon(DataInput in) throws IOException {
        return in.readUTF().intern();
    }

    /** When it stopped or will stop being active. */
    long endMillis() {
        return value == null ? HybridClock.millis(version) : untilMillis;
    }

    long fingerprint() {
        long content = Mix.of(value == null ? 0 : Mix.name(value), Mix.of(author.hash(), untilMillis));
        return Mix.of(Mix.of(key.hash(), version), content);
    }

    private static void requireShort(String what, String text) {
        if (text.length() > MAX_CHARS) {
            throw new IllegalArgumentException(
                    what + " of " + text.length() + " characters (expected: at most " + MAX_CHARS + ")");
        }
    }
}
