package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import java.util.List;
import java.util.function.Predicate;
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

    /** Fewer refusals at an idle listener are usually a scanner's. */
    private static final int MIN_REFUSED = 10;

    /** @param harmed whether a problem leaves clients unserved, which the counts need not show */
    static ClientEffect of(StatusReport status, boolean harmed, Predicate<ListenerReport> threatened) {
        List<ListenerReport> listeners = status.listeners().stream()
                .filter(each -> each.recent() != null)
                .toList();
        OutcomeReport all =
                listeners.stream().map(ListenerReport::recent).reduce(OutcomeReport.NONE, OutcomeReport::plus);
        String detail = listeners.isEmpty() ? "" : all.counts() + " in the last 10 s";
        List<String> failing = names(listeners, each -> each.recent().manyUnserved());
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
        List<String> doubtful = names(listeners, each -> threatened.test(each) && !seenToServe(each));
        String warning = doubtful.isEmpty()
                ? warning(status, listeners, all)
                : "clients of " + Words.some(doubtful) + " may go unserved";
        return warning != null
                ? new ClientEffect(Severity.WARNING, warning, detail)
                : new ClientEffect(null, normal(listeners, all), detail);
    }

    private static @Nullable String warning(StatusReport status, List<ListenerReport> listeners, OutcomeReport all) {
        if (all.covered() > 0) {
            return share(all.covered(), all) + " get stale responses";
        }
        if (status.pools().stream()
                .anyMatch(pool -> pool.mode() == Mode.PANIC
                        && OutcomeReport.orNone(pool.recent()).total() > 0)) {
            return "some clients are sent to failing endpoints";
        }
        if (all.refused() > all.served()) {
            return share(all.refused(), all) + " are refused";
        }
        List<String> refusing = names(
                listeners,
                each -> each.recent().refused() >= MIN_REFUSED
                        && each.recent().refused() > each.recent().served());
        return refusing.isEmpty() ? null : "most clients of " + Words.some(refusing) + " are refused";
    }

    private static String normal(List<ListenerReport> listeners, OutcomeReport all) {
        if (listeners.stream().anyMatch(ClientEffect::seenToServe)) {
            String most = 100 * all.served() > 99 * all.total() ? "nearly all clients" : share(all.served(), all);
            return (all.served() == all.total() ? "clients" : most) + " are served";
        }
        if (listeners.isEmpty() || all.served() > 0) {
            return "no known fault affects clients";
        }
        int open = listeners.stream().mapToInt(ListenerReport::open).sum();
        return open == 0 ? "no traffic" : open + (open == 1 ? " client is" : " clients are") + " connected";
    }

    /** A UDP flow may count as served although its datagrams were lost. */
    private static boolean seenToServe(ListenerReport listener) {
        return listener.protocol() != Protocol.UDP && listener.recent().served() > 0;
    }

    private static List<String> names(List<ListenerReport> listeners, Predicate<ListenerReport> which) {
        return listeners.stream().filter(which).map(ListenerReport::name).toList();
    }

    private static String share(long count, OutcomeReport all) {
        double percent = 100.0 * count / all.total();
        return percent < 1 ? "some clients" : Percent.coarse(percent) + " of clients";
    }
}
