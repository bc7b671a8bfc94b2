package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.sessionsync.shared.SharedRecord;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A record, and whether it applies to this node alone or to the cluster. */
@NullMarked
public record Decision(SharedRecord record, OverrideScope scope) {

    static final String UNUSED = "; no client has used the backup yet";

    /** The node on which it was made. */
    public String node() {
        return record.author().node();
    }

    public Origin origin() {
        SharedRecord.Author author = record.author();
        return new Origin(author.by(), author.from(), author.reason(), Instant.ofEpochMilli(author.atMillis()));
    }

    /** Null if it does not expire. */
    public @Nullable Instant until() {
        return record.untilMillis() == SharedRecord.FOREVER ? null : Instant.ofEpochMilli(record.untilMillis());
    }

    public SharedRecord.RecordKey key() {
        return record.key();
    }

    /** Empty for a tombstone. */
    public String value() {
        return Objects.requireNonNullElse(record.value(), "");
    }

    /** Whether it is a failback hold whose backup has had no client yet. */
    public boolean unused() {
        return !shared() && record.author().reason().endsWith(UNUSED);
    }

    public boolean shared() {
        return scope == OverrideScope.CLUSTER;
    }
}
