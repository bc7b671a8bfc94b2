package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.CheckStatus;
import io.millrace.healthcheck.schedule.Checker;
import io.millrace.healthcheck.schedule.CheckerCounts;
import io.millrace.healthcheck.schedule.VerdictChange;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Checker} that runs a check with {@link Check#links} once over each link, and reports it as one check.
 * Other checks pass through unchanged. The methods are those of the checker. Threading: its event loop.
 */
@NullMarked
public final class LinkAwareChecker {

    /** What link decisions add to the checks, and learn from them. */
    interface Observer {

        /** The checks that run for the sake of links alone. */
        List<Check> linkChecks();

        /** What an earlier process knew of the same target over the same link; null for nothing. */
        SavedLinks.@Nullable OfPath inherited(LinkResults results);

        /** The set of checks was replaced. */
        void onChecks(Map<Check, MultiLinkCheck> checks);

        /** Probes over one link have ended. {@code status} is that of their check afterwards. */
        void onRoundTrips(LinkResults results, List<Long> roundTripsNanos, CheckStatus status);

        /** Something that decisions read has changed. */
        void onChange(MultiLinkCheck check);

        /** Whether a drill makes the probes over this link fail. */
        boolean failsProbes(String link);
    }

    private record Use(MultiLinkCheck check, LinkResults results) {}

    private record Path(InetSocketAddress address, String link) {
        static Path of(LinkResults results) {
            return new Path(results.check().target().address(), results.link());
        }
    }

    private final Checker checker;
    private final Checker.Listener listener;
    private final Observer observer;
    private final LongSupplier nanoClock;
    private Map<Check, MultiLinkCheck> multi = Map.of();
    private Map<Check, List<Use>> uses = Map.of();

    LinkAwareChecker(
            Function<Checker.Listener, Checker> newChecker,
            Checker.Listener listener,
            Observer observer,
            LongSupplier nanoClock) {
        this.listener = listener;
        this.observer = observer;
        this.nanoClock = nanoClock;
        this.checker = newChecker.apply(new Results());
    }

    /** A check that has changed starts with the verdicts of the old one over each link. */
    public void apply(Map<Check, Health> wanted) {
        Map<Path, Health> known = new HashMap<>();
        uses.values()
                .forEach(list -> list.forEach(use -> known.merge(
                        Path.of(use.results()),
                        use.results().health(),
                        (one, other) -> one == Health.DOWN ? other : one)));
        Map<Check, Health> all = observer.linkChecks().isEmpty() ? wanted : new LinkedHashMap<>(wanted);
        observer.linkChecks().forEach(check -> all.putIfAbsent(check, Health.UNKNOWN));

        Map<Check, Health> single = new LinkedHashMap<>();
        Map<Check, MultiLinkCheck> nextMulti = new HashMap<>();
        Map<Check, List<Use>> nextUses = new HashMap<>();
        all.forEach((check, inherited) -> {
            if (check.links().isEmpty()) {
                single.put(check, inherited);
                return;
            }
            MultiLinkCheck kept = multi.get(check);
            MultiLinkCheck next = kept == null ? new MultiLinkCheck(check, inherited) : kept;
            nextMulti.put(check, next);
            for (LinkResults results : next.results()) {
                SavedLinks.OfPath saved = observer.inherited(results);
                if (saved != null) {
                    results.restore(saved);
                }
                single.put(
                        results.check(),
                        saved == null ? known.getOrDefault(Path.of(results), inherited) : saved.health());
                nextUses.computeIfAbsent(results.check(), unused -> new ArrayList<>(1))
                        .add(new Use(next, results));
            }
        });
        multi = nextMulti;
        uses = nextUses;
        checker.apply(single);
        uses.forEach((check, list) -> list.forEach(use -> use.results().health(checker.health(check))));
        observer.linkChecks().forEach(check -> startAtOnce(check, 0));
        observer.onChecks(multi);
        // The caller reads the verdicts next, so changes need no report.
        multi.values().forEach(check -> check.decide(null, nanoClock.getAsLong()));
    }

    /** As {@link Checker#update}. Returns false, and does nothing, if any check runs over links. */
    public boolean tryUpdate(Map<Check, Health> wanted, Collection<Check> removed) {
        boolean plain = multi.isEmpty()
                && wanted.keySet().stream().allMatch(check -> check.links().isEmpty());
        if (plain) {
            checker.update(wanted, removed);
        }
        return plain;
    }

    public void startAtOnce(Check check, int rank) {
        forEachLink(check, each -> checker.startAtOnce(each, rank));
    }

    public void restart(Check check, int rank) {
        forEachLink(check, each -> checker.restart(each, rank));
        MultiLinkCheck overLinks = multi.get(check);
        if (overLinks != null) {
            overLinks.restart();
            observer.onChange(overLinks);
        }
    }

    public void suspect(Check check) {
        forEachLink(check, checker::suspect);
    }

    public void repeatAtFastInterval(Check check) {
        forEachLink(check, checker::repeatAtFastInterval);
    }

    public void hurry(Check check) {
        forEachLink(check, checker::hurry);
    }

    private void forEachLink(Check check, Consumer<Check> action) {
        MultiLinkCheck overLinks = multi.get(check);
        if (overLinks == null) {
            action.accept(check);
        } else {
            overLinks.results().forEach(results -> action.accept(results.check()));
        }
    }

    public Health health(Check check) {
        MultiLinkCheck overLinks = multi.get(check);
        return overLinks == null ? checker.health(check) : overLinks.health();
    }

    /** For a check over links, the status over the link that does best. */
    public @Nullable CheckStatus statusOrNull(Check check) {
        MultiLinkCheck overLinks = multi.get(check);
        if (overLinks == null) {
            return checker.statusOrNull(check);
        }
        // What the target answers says more about it than the timeout of a dead link.
        return overLinks.results().stream()
                .sorted(Comparator.comparing((LinkResults results) -> !results.answers()))
                .map(results -> checker.statusOrNull(results.check()))
                .filter(Objects::nonNull)
                .min(Comparator.comparing((CheckStatus status) -> status.health() != overLinks.health())
                        .thenComparingInt(CheckStatus::contrary))
                .orElse(null);
    }

    /** Threading: any thread. */
    public CheckerCounts counts() {
        return checker.counts();
    }

    /** Brings the next probe over one link forward, whether it is UP or DOWN. */
    void probeSoon(LinkResults results) {
        checker.suspect(results.check());
        checker.hurry(results.check());
    }

    private void decide(MultiLinkCheck check, @Nullable VerdictChange trigger) {
        VerdictChange change = check.decide(trigger, nanoClock.getAsLong());
        if (change != null) {
            listener.onChange(change);
        }
    }

    private static long summary(MultiLinkCheck check) {
        long summary = 0;
        for (LinkResults results : check.results()) {
            summary = 131 * summary + results.summary();
        }
        return summary;
    }

    private final class Results implements Checker.Listener {

        /* An unanswered probe says something about its link only when compared with a later one over another link. */
        @Override
        public void onStart(Check check, long startedNanos) {
            for (Use use : usesOf(check)) {
                if (use.results().started(startedNanos) && !use.results().suspect()) {
                    suspect(use.check().check());
                }
            }
        }

        @Override
        public void onResult(Check check, ProbeResult result, long startedNanos) {
            List<Use> users = usesOf(check);
            if (users.isEmpty()) {
                listener.onResult(check, result, startedNanos);
            }
            for (Use use : users) {
                LinkResults results = use.results();
                long before = summary(use.check());
                results.ended(result, startedNanos, nanoClock.getAsLong());
                if (observer.failsProbes(results.link()) && !results.drilled()) {
                    results.failForDrill();
                    checker.repeatAtFastInterval(check);
                }
                use.check().compareLinks();
                probeWhereLinksDisagree(use);
                if (use.check().represents(results)) {
                    listener.onResult(use.check().check(), result, startedNanos);
                }
                decide(use.check(), null);
                if (summary(use.check()) != before) {
                    observer.onChange(use.check());
                }
            }
        }

        @Override
        public void onRoundTrips(Check check, List<Long> roundTripsNanos) {
            List<Use> users = usesOf(check);
            CheckStatus status = users.isEmpty() ? null : checker.statusOrNull(check);
            if (status != null) {
                observer.onRoundTrips(users.getFirst().results(), roundTripsNanos, status);
            }
        }

        @Override
        public void onChange(VerdictChange change) {
            List<Use> users = usesOf(change.check());
            if (users.isEmpty()) {
                listener.onChange(change);
            }
            for (Use use : users) {
                use.results().health(change.after());
                use.check().compareLinks();
                decide(use.check(), change);
                observer.onChange(use.check());
            }
        }

        @Override
        public boolean excuses(Check check, ProbeResult timeout, long startedNanos) {
            return listener.excuses(check, timeout, startedNanos)
                    || usesOf(check).stream()
                            .anyMatch(use -> listener.excuses(use.check().check(), timeout, startedNanos));
        }

        private List<Use> usesOf(Check check) {
            return uses.isEmpty() ? List.of() : uses.getOrDefault(check, List.of());
        }

        /** Probes early until it is clear whether a link or the target has changed. */
        private void probeWhereLinksDisagree(Use use) {
            List<LinkResults> all = use.check().results();
            boolean anyPassing = all.stream().anyMatch(LinkResults::passing);
            boolean unexplained = all.stream().anyMatch(each -> each.failing() && !each.blamed());
            boolean contradictsVerdict = anyPassing == (use.check().health() == Health.DOWN);
            if (all.size() > 1 && (contradictsVerdict || (anyPassing && unexplained))) {
                all.forEach(LinkAwareChecker.this::probeSoon);
            }
        }
    }
}
