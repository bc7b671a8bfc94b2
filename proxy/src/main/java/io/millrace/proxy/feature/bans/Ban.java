package io.millrace.proxy.feature.bans;

import io.millrace.proxy.config.OverrideScope;
import io.millrace.sessionsync.shared.SharedRecord;
import org.jspecify.annotations.NullMarked;

/** The record that bans a block now, which is this node's own or the cluster's. */
@NullMarked
record Ban(Block block, SharedRecord record, OverrideScope scope) {

    long untilMillis() {
        return record.untilMillis();
    }

    long version() {
        return record.version();
    }
}
