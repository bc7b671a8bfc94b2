package io.millrace.proxy.feature.cache;

import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The cache in {@code /status}, in the list of problems and in {@code ctl status}. */
@NullMarked
final class CacheStatusMember extends StatusMember<CacheReport> {

    CacheStatusMember() {
        super("cache", "Missing unless a route has a cache");
    }

    @Override
    public @Nullable CacheReport read(NodeContext node) {
        CacheStore store = node.part(NodeCache.class).activeStore();
        return store == null ? null : CacheReport.of(store, NanoClock.now());
    }

    @Override
    public List<ProblemReport> problems(CacheReport report) {
        return report.failingPools().stream()
                .map(pool -> new ProblemReport(
                        "cache of " + pool,
                        ProblemReport.Severity.WARNING,
                        "pool " + pool + ": the cache serves stale responses in place of errors",
                        pool,
                        null))
                .toList();
    }

    @Override
    public List<Line> summary(CacheReport report) {
        String text = "cache: " + responses(report.entries()) + " in " + Words.bytes(report.usedBytes()) + " of "
                + Words.bytes(report.sizeBytes());
        if (report.requests() > 0) {
            text += "; served " + report.served() + " of " + report.requests() + " requests ("
                    + Percent.fine((double) report.served() / (double) report.requests()) + ")";
        }
        if (report.staleOnError() > 0) {
            text += ", " + report.staleOnError() + " stale in place of an error";
        }
        return List.of(Line.plain(text));
    }

    static String responses(long count) {
        return count + (count == 1 ? " response" : " responses");
    }
}
