package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the clients of a node get. It says that they are served only if it has seen that. */
@NullMarked
public record ClientEffect(
        @JsonPropertyDescription("critical if clients go unserved, warning if they get less than usual; else missing")
        @Nullable
        Severity severity,

        String text,

        @JsonPropertyDescription("The counts behind the text; may be empty")
        String detail) {

    /** @param harmed whether a problem leaves clients unserved, which the counts need not show */
    static ClientEffect of(StatusReport status, boolean harmed) {
        List<ListenerReport> listeners = status.listeners().stream()
                .filter(each -> each.recent() != null)
                .toList();
        OutcomeReport all =
                listeners.stream().map(ListenerReport::recent).reduce(OutcomeReport.NONE, OutcomeReport::plus);
        String detail = listeners.isEmpty() ? "" : all.counts() + " in the last 10 s";
        List<String> failing = listeners.stream()
                .filter(each -> each.recent().manyUnserved())
                .map(ListenerReport::name)
                .toList();
        if (!failing.isEmpty()) {
            String who = all.manyUnserved() ? share(all.unserved(), all) : "some clients of " + Words.some(failing);
            return new ClientEffect(Severity.CRITICAL, who + " go unserved", detail);
        }
        if (harmed) {
            return new ClientEffect(
                    Severity.CRITICAL,
                    all.unserved() > 0 ? "some clients go unserved" : "some clients cannot be served",
                    detail);
        }
        String warning = warning(status, all);
        return warning != null
                ? new ClientEffect(Severity.WARNING, warning, detail)
                : new ClientEffect(null, normal(listeners, all), detail);
    }

    private static @Nullable String warning(StatusReport status, OutcomeReport all) {
        if (all.covered() > 0) {
            return share(all.covered(), all) + " get stale responses";
        }
        if (status.pools().stream()
                .anyMatch(pool -> pool.mode() == Mode.PANIC
                        && OutcomeReport.orNone(pool.recent()).total() > 0)) {
            return "some clients are sent to failing endpoints";
        }
        return all.refused() > all.served() ? share(all.refused(), all) + " are refused" : null;
    }

    private static String normal(List<ListenerReport> listeners, OutcomeReport all) {
        if (listeners.isEmpty()) {
            return "no known fault affects clients";
        }
        if (all.served() > 0) {
            return all.unserved() == 0 ? "clients are served" : "nearly all clients are served";
        }
        int open = listeners.stream().mapToInt(ListenerReport::open).sum();
        return open == 0 ? "no traffic" : open + (open == 1 ? " client is" : " clients are") + " connected";
    }

    private static String share(long count, OutcomeReport all) {
        double percent = 100.0 * count / all.total();
        return percent < 1 ? "some clients" : Percent.coarse(percent) + " of clients";
    }
}
