package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Translation;
import org.jspecify.annotations.NullMarked;

/** Reports the options of a {@code stick-table} that change what a sticky session or a limit does. */
@NullMarked
final class StickTableOptions {

    private StickTableOptions() {}

    /** For a table that a translated rule uses. */
    static void report(Directive table, Translation out) {
        if (table.args().contains("len")) {
            out.differs(table, "len is left out, so keys that only start alike are different keys");
        }
        if (table.args().contains("nopurge")) {
            out.differs(table, "nopurge is left out, so a full table still takes new keys");
        }
        if (table.args().contains("write-to")) {
            out.differs(table, "write-to is left out, so no other table gets its entries");
        }
    }
}
