package io.millrace.proxy.feature.bans;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.report.Words;
import io.millrace.sessionsync.shared.SharedRecord.Author;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/** An active ban. */
@NullMarked
record BanReport(
        @JsonPropertyDescription("An IP address, or a block with its prefix length")
        String address,

        OverrideScope scope,
        Instant until,
        Instant at,
        String by,
        String from,

        @JsonPropertyDescription("The node that took the call")
        String node,

        String reason) {

    static BanReport of(Ban ban) {
        Author author = ban.record().author();
        return new BanReport(
                ban.block().toString(),
                ban.scope(),
                Instant.ofEpochMilli(ban.untilMillis()),
                Instant.ofEpochMilli(author.atMillis()),
                author.by(),
                author.from(),
                author.node(),
                author.reason());
    }

    /** As in "203.0.113.0/24 is banned, until TIME, by ann: scraper". */
    String describe() {
        return address + " is banned" + Words.where(scope, node) + Words.whoAndWhy(until, by, reason);
    }
}
