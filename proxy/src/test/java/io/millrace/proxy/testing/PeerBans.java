package io.millrace.proxy.testing;

import io.millrace.proxy.node.Node;
import io.millrace.sessionsync.shared.SharedMap;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.Author;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Bans without the admin API. */
public final class PeerBans {
    private PeerBans() {}

    /** Writes the records as a peer would send them. They take effect a moment later. */
    public static void ban(Node node, List<String> blocks, Duration lasting) {
        SharedMap records = node.context().decisions().store().shared().bulkRecords();
        long nowMillis = Instant.now().toEpochMilli();
        long version = records.nextVersion(nowMillis);
        Author ann = new Author("peer", "ann", "", "", nowMillis);
        records.merge(blocks.stream()
                .map(block -> new SharedRecord(
                        new RecordKey("ban/1", block), version, "banned", ann, nowMillis + lasting.toMillis()))
                .toList());
    }
}
