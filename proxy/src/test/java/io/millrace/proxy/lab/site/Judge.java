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

    /** The share of requests that must be served once slow backends should be ejected. */
    private static final int MIN_SERVED_PERCENT = 90;

    /** Fewer requests give no meaningful share. */
    private static final int MIN_REQUESTS = 10;

    /** Far more trials than one session needs to give for a comparison. */
    private static final int MAX_TRIALS = 48;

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
        Site.NODES.forEach(judge::checkSlowdowns);
        return judge.findings.entrySet().stream()
                .map(each -> describe(each.getKey(), each.getValue()))
                .toList();
    }

    static String describe(String kind, List<String> cases) {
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
        history.forgeries.stream()
                .filter(forgery -> !excuses.justifies(forgery))
                .forEach(forgery -> add("a forged token did not get 401", forgery));
    }

    /** Only the service of the {@link Visitors} has enough anonymous requests for the documented detection time. */
    private void checkSlowdowns(String node) {
        Backend.ALL.stream()
                .flatMap(name -> history.of(name, Kind.SLOW))
                .distinct()
                .forEach(slowdown -> {
                    List<Call> calls = history.calls.stream()
                            .filter(call -> call.service() == Service.STOCK
                                    && call.node().equals(node))
                            .filter(call -> excuses.mustAvoid(slowdown, call))
                            .toList();
                    long served = calls.stream().filter(call -> !call.failed()).count();
                    if (calls.size() >= MIN_REQUESTS && 100 * served < (long) MIN_SERVED_PERCENT * calls.size()) {
                        add(
                                "slow backends kept their traffic at " + node,
                                "%s: %d of %d served (expected: %d %%)"
                                        .formatted(slowdown, served, calls.size(), MIN_SERVED_PERCENT));
                    }
                });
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

    /** A trial looks like a move, but leaves the session where it was. So several backends can be possible. */
    private void checkSession(List<Call> calls) {
        List<Call> served = calls.stream()
                .filter(call -> !call.failed() && (call.service() == Service.ACCOUNT || call.service() == Service.CART))
                .toList();
        Map<String, Call> possible = new TreeMap<>();
        int trials = 0;
        for (Call call : served) {
            boolean explained = possible.isEmpty()
                    || possible.containsKey(call.detail())
                    || possible.values().stream().anyMatch(before -> excuses.justifiesMove(before, call));
            if (!excuses.mayBeTrial(call)) {
                if (!explained) {
                    add(
                            "a session of " + call.service().label() + " moved without cause",
                            possible.values() + ", then " + call);
                }
                possible.clear();
                possible.put(call.detail(), call);
                trials = 0;
            } else if (explained) {
                possible.put(call.detail(), call);
            } else if (++trials > MAX_TRIALS) {
                add("a session of " + call.service().label() + " had too many trials", call);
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
