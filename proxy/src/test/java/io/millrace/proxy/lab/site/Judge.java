package io.millrace.proxy.lab.site;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the history of a finished run. */
final class Judge {
    /** A failure that lasts this long must be in the status. */
    private static final long REPORT_MILLIS = 15_000;

    private final History history;
    private final Excuses excuses;
    private final Map<String, List<String>> findings = new TreeMap<>();

    private Judge(History history) {
        this.history = history;
        excuses = new Excuses(history);
    }

    /** One entry for each kind of fault, with its first and last example. */
    static List<String> findings(History history) {
        Judge judge = new Judge(history);
        judge.checkFailures();
        judge.groups(call -> List.of(call.node(), call.service())).forEach(judge::checkReported);
        judge.groups(call -> List.of(call.node(), call.service(), call.user())).forEach(judge::checkSession);
        judge.groups(call -> List.of(call.service(), call.user())).forEach(judge::checkRateLimit);
        Site.NODES.forEach(judge::checkFullDisks);
        return judge.findings.entrySet().stream()
                .map(each -> describe(each.getKey(), each.getValue()))
                .toList();
    }

    private static String describe(String kind, List<String> cases) {
        return kind + " (" + cases.size() + ")\n    " + cases.get(0)
                + (cases.size() == 1 ? "" : "\n    " + cases.get(cases.size() - 1));
    }

    private void add(String kind, Object example) {
        findings.computeIfAbsent(kind, unused -> new ArrayList<>()).add(example.toString());
    }

    private Stream<List<Call>> groups(Function<Call, Object> key) {
        return history.calls.stream().collect(Collectors.groupingBy(key)).values().stream();
    }

    private void checkFailures() {
        for (Call call : history.calls) {
            if (!excuses.justifies(call)) {
                add(
                        "no event justifies " + call.result() + " for "
                                + call.service().label() + " at " + call.node(),
                        call);
            }
        }
    }

    /** A service that keeps failing within one process must have a problem that names it. */
    private void checkReported(List<Call> calls) {
        Call first = null;
        for (Call call : calls) {
            if (!call.failed()
                    || history.had(call.node(), call.startMillis(), call.endMillis(), Kind.DOWN, Kind.UPGRADE)) {
                first = null;
            } else if (first == null) {
                first = call;
            } else if (call.endMillis() - first.endMillis() >= REPORT_MILLIS) {
                String subject = call.service() == Service.ACCOUNT
                        ? "account|critical: jwt keys|jwt audience"
                        : call.service().label();
                if (!history.listed(call.node(), subject, first.endMillis(), call.endMillis())) {
                    add("the status lists no problem for " + call.service().label(), "from " + first + " to " + call);
                }
                first = call;
            }
        }
    }

    private void checkFullDisks(String node) {
        history.of(node, Kind.FULL_DISK)
                .filter(full -> full.untilMillis() - full.fromMillis() >= REPORT_MILLIS)
                .filter(full -> !history.had(node, full.fromMillis(), full.untilMillis(), Kind.DOWN))
                .filter(full -> !history.listed(node, "No space left", full.fromMillis(), full.untilMillis()))
                .forEach(full -> add("the status lists no problem for a full disk", full));
    }

    private void checkSession(List<Call> calls) {
        List<Call> served = calls.stream()
                .filter(call -> !call.failed() && (call.service() == Service.ACCOUNT || call.service() == Service.CART))
                .toList();
        for (int i = 1; i < served.size(); i++) {
            Call before = served.get(i - 1);
            Call after = served.get(i);
            if (!before.detail().equals(after.detail()) && !excuses.justifiesMove(before, after)) {
                add("a session of " + after.service().label() + " moved without cause", before + ", then " + after);
            }
        }
    }

    /** A user has one burst in the whole cluster, and only a restart grants another. Half a burst covers late reports. */
    private void checkRateLimit(List<Call> calls) {
        Call last = calls.get(calls.size() - 1);
        long admitted = calls.stream()
                .filter(call -> call.result() == Call.Result.SERVED)
                .count();
        long restarts =
                Site.NODES.stream().flatMap(node -> history.of(node, Kind.DOWN)).count();
        long limit = (1 + restarts) * SiteConfig.BURST
                + SiteConfig.BURST / 2
                + Site.NODES.size() * last.endMillis() / 60_000;
        if (last.service() == Service.LIMITED
                && (admitted > limit
                        || admitted
                                < Math.min(
                                        SiteConfig.BURST,
                                        calls.stream()
                                                .filter(call -> !call.failed())
                                                .count()))) {
            add(
                    "the rate limit miscounts",
                    "%s: %d admitted (expected: %d to %d)".formatted(last.user(), admitted, SiteConfig.BURST, limit));
        }
    }
}
