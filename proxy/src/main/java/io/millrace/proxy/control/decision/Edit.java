package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A record to be written, before it has a version and an author. A null value clears the key. */
@NullMarked
public record Edit(RecordKey key, @Nullable String value, long untilMillis) {

    private static final long SIGNAL_MILLIS = 10_000;

    /** A short-lived record on which each node acts once. */
    public static Edit signal(RecordKey key, Origin origin) {
        return new Edit(key, "started", origin.at().toEpochMilli() + SIGNAL_MILLIS);
    }

    public static Edit set(RecordKey key, String value, @Nullable Instant until) {
        return new Edit(key, value, until == null ? SharedRecord.FOREVER : until.toEpochMilli());
    }

    public static Edit clear(RecordKey key) {
        return new Edit(key, null, SharedRecord.FOREVER);
    }

    /** Clears the overrides of one target. Refuses if it has none that a call of this scope can clear. */
    public static List<Edit> clearAll(List<RecordKey> keys, OverrideScope scope, DecisionView view)
            throws DecisionRefusedException {
        List<Decision> active =
                keys.stream().map(view::active).filter(Objects::nonNull).toList();
        if (active.isEmpty()) {
            throw new DecisionRefusedException("there is no override");
        }
        if (scope == OverrideScope.NODE && active.stream().allMatch(Decision::shared)) {
            throw DecisionRefusedException.appliesToCluster("the override");
        }
        return keys.stream().map(Edit::clear).toList();
    }
}
