package io.millrace.proxy.feature.bans;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.control.report.Words;
import io.millrace.sessionsync.shared.SharedRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The events of bans. They are rationed, because a tool such as fail2ban would soon push all others out of the journal.
 *
 * <p>Threading: the lock of {@link Bans}.
 */
@NullMarked
final class BanEvents {

    private static final int BURST = 20;
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final Consumer<Change> journal;
    private final LongSupplier clock;

    /** When the whole burst is available again. */
    private long fullAtNanos;

    private long omitted;

    BanEvents(Consumer<Change> journal, LongSupplier clock) {
        this.journal = journal;
        this.clock = clock;
        this.fullAtNanos = clock.getAsLong();
    }

    void banned(Ban ban, boolean wasBanned) {
        if (tryTake()) {
            String cause = describe("banned", ban.record(), Instant.ofEpochMilli(ban.untilMillis()));
            record(Kind.CLIENT_BANNED, ban, wasBanned ? "banned" : "allowed", "banned", cause);
        }
    }

    /** {@code unban} is null if the ban has expired. */
    void ended(Ban ban, @Nullable SharedRecord unban) {
        if (tryTake()) {
            String cause = unban == null ? "the ban has expired" : describe("unbanned", unban, null);
            record(Kind.CLIENT_UNBANNED, ban, "banned", "allowed", cause);
        }
    }

    private static String describe(String verb, SharedRecord record, @Nullable Instant until) {
        SharedRecord.Author author = record.author();
        return verb + " on node " + author.node() + Words.whoAndWhy(until, author.by(), author.reason());
    }

    private boolean tryTake() {
        long nowNanos = clock.getAsLong();
        long usedNanos = Math.max(0, fullAtNanos - nowNanos);
        if (usedNanos > (BURST - 1) * INTERVAL_NANOS) {
            omitted++;
            return false;
        }
        fullAtNanos = nowNanos + usedNanos + INTERVAL_NANOS;
        return true;
    }

    private void record(Kind kind, Ban ban, String before, String after, String cause) {
        List<Cause> causes = new ArrayList<>(List.of(Cause.seen(cause)));
        if (omitted > 0) {
            causes.add(Cause.seen("earlier changes of bans without an event: " + omitted));
            omitted = 0;
        }
        journal.accept(new Change(kind, "node:bans", ban.block().toString(), before, after, causes, Times.UNKNOWN));
    }
}
