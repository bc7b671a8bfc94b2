package io.millrace.proxy.feature.bans;

import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.OldProcess;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends changed records to the process that drains after an upgrade, which has left the cluster.
 *
 * <p>Threading: any thread but a worker. Limits: one message of {@value #MAX_KEYS} keys is unconfirmed at a time, so
 * that it fits into the socket's buffer even if nobody reads it.
 */
@NullMarked
final class OldProcessBans {

    private static final Logger LOG = LoggerFactory.getLogger(OldProcessBans.class);

    private static final int MAX_KEYS = 100;

    private final BanRecords records;
    private final Inheritance inheritance;
    private final Executor thread;
    private final Set<RecordKey> unsent = new LinkedHashSet<>();
    private boolean sending;
    private boolean failed;

    OldProcessBans(BanRecords records, Inheritance inheritance, Executor thread) {
        this.records = records;
        this.inheritance = inheritance;
        this.thread = thread;
    }

    synchronized void send(List<RecordKey> changed) {
        OldProcess old = inheritance.oldProcess().orElse(null);
        if (old == null || failed) {
            unsent.clear();
            return;
        }
        unsent.addAll(changed);
        if (sending || unsent.isEmpty()) {
            return;
        }
        List<RecordKey> keys = unsent.stream().limit(MAX_KEYS).toList();
        keys.forEach(unsent::remove);
        sending = true;
        try {
            var _ = old.endConnections(BanStore.message(records.file(keys)))
                    .whenCompleteAsync((_, failure) -> onSent(failure), thread);
        } catch (IOException e) {
            onSent(e);
        }
    }

    private synchronized void onSent(@Nullable Throwable failure) {
        sending = false;
        if (failure != null) {
            failed = true;
            LOG.warn("the old process of the upgrade has not confirmed the bans, so banned clients may keep their"
                    + " connections to it; stop it to end them");
        }
        send(List.of());
    }
}
