package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AddressHealth;
import io.millrace.gtm.manager.TrafficEvent.Kind;
import io.millrace.gtm.model.AddressId;
import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.PoolAddress;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.schedule.BlockedChecks;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.schedule.Checker;
import io.millrace.healthcheck.schedule.VerdictChange;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs the health checks of all pool addresses and keeps this node's own results. Addresses with equal checks share
 * one probe. Runs on the event loop, except for {@link #counts} and {@link #blocked}.
 */
@NullMarked
final class AddressChecks implements Checker.Listener {
    /** The longest time that answers wait for the first verdict on a new address. */
    private static final long FIRST_VERDICT_SECONDS = 10;

    private final EventLoop loop;
    private final Checker checker;
    private final LongSupplier nanoClock;
    private final DrillLayer drill;
    private final Runnable onChange;
    private final BlockedChecks blocked;
    private Map<Check, List<AddressId>> users = Map.of();
    /** When the latest failed probe of each check started. */
    private final Map<Check, Long> failedNanos = new HashMap<>();

    private Map<AddressId, AddressHealth> results = new HashMap<>();

    AddressChecks(
            EventLoop loop,
            Prober prober,
            LongSupplier nanoClock,
            long seed,
            int maxInFlight,
            DrillLayer drill,
            Runnable onChange,
            Consumer<TrafficEvent> events) {
        this.checker = new Checker(loop, prober, nanoClock, seed, maxInFlight, this);
        this.loop = loop;
        this.drill = drill;
        this.onChange = onChange;
        this.nanoClock = nanoClock;
        this.blocked = new BlockedChecks((pool, reason) -> events.accept(
                reason == null
                        ? new TrafficEvent(Kind.CHECK_RESUMED, pool, pool, "unchecked", "checked", List.of())
                        : new TrafficEvent(Kind.CHECK_BLOCKED, pool, pool, "checked", "unchecked", List.of(reason))));
    }

    /** Checks these pools from now on. An address keeps its result, even if its check changes. */
    void apply(List<AddressPool> pools) {
        Map<Check, List<AddressId>> nextUsers = new LinkedHashMap<>();
        for (AddressPool pool : pools) {
            for (PoolAddress address : pool.addresses()) {
                if (address.check() != null) {
                    nextUsers
                            .computeIfAbsent(address.check(), check -> new ArrayList<>(1))
                            .add(new AddressId(pool.name(), address.text()));
                }
            }
        }
        Map<Check, Health> wanted = new LinkedHashMap<>();
        Map<AddressId, AddressHealth> nextResults = new HashMap<>();
        List<AddressId> added = new ArrayList<>();
        nextUsers.forEach((check, ids) -> {
            // A running check keeps its verdict, which then also holds for addresses that join it.
            AddressHealth known = firstResult(users.getOrDefault(check, ids), results);
            wanted.put(check, known.health());
            for (AddressId id : ids) {
                if (known.health() != Health.UNKNOWN) {
                    nextResults.put(id, known.withWrongIdentity(known.wrongIdentity() && hasIdentity(check)));
                } else if (results.containsKey(id)) {
                    nextResults.put(id, results.getOrDefault(id, known));
                } else {
                    nextResults.put(id, AddressHealth.AWAITED);
                    added.add(id);
                }
            }
        });
        if (!added.isEmpty()) {
            var unused = loop.schedule(() -> stopAwaiting(added), FIRST_VERDICT_SECONDS, TimeUnit.SECONDS);
        }
        checker.apply(wanted);
        wanted.keySet().forEach(check -> checker.startAtOnce(check, 0));
        users = nextUsers;
        failedNanos.keySet().retainAll(users.keySet());
        results = nextResults;
        blocked.retain((pool, check) -> users.getOrDefault(check, List.of()).stream()
                .anyMatch(id -> id.pool().equals(pool)));
    }

    private static boolean hasIdentity(Check check) {
        return check.probe() instanceof Probe.Http http && http.identity() != null;
    }

    private void stopAwaiting(List<AddressId> ids) {
        for (AddressId id : ids) {
            if (results.replace(id, AddressHealth.AWAITED, AddressHealth.UNCHECKED)) {
                onChange.run();
            }
        }
    }

    List<SavedTraffic.OfAddress> save() {
        List<SavedTraffic.OfAddress> saved = new ArrayList<>();
        results.forEach((id, result) -> saved.add(new SavedTraffic.OfAddress(
                id.pool(), id.address(), result.health(), result.cause(), result.wrongIdentity())));
        return saved;
    }

    /** Takes over the verdicts that another process has on these addresses. Its answers go on without a pause. */
    void restore(List<SavedTraffic.OfAddress> saved) {
        Map<AddressId, AddressHealth> verdicts = new HashMap<>();
        saved.forEach(each -> verdicts.put(
                new AddressId(each.pool(), each.address()),
                new AddressHealth(each.health(), each.cause(), null, each.wrongIdentity())));
        Map<Check, Health> wanted = new LinkedHashMap<>();
        stopAwaiting(List.copyOf(results.keySet()));
        Map<Check, Health> replaced = new LinkedHashMap<>();
        users.forEach((check, ids) -> {
            AddressHealth known = firstResult(ids, verdicts);
            if (known.health() == Health.UNKNOWN || known.health() == checker.health(check)) {
                wanted.put(check, checker.health(check));
            } else {
                replaced.put(check, known.health());
                ids.forEach(id -> results.put(id, known));
            }
        });
        // Only a check that is new to the checker takes a verdict from outside.
        checker.apply(wanted);
        wanted.putAll(replaced);
        checker.apply(wanted);
        replaced.keySet().forEach(check -> checker.startAtOnce(check, 0));
    }

    private static AddressHealth firstResult(List<AddressId> ids, Map<AddressId, AddressHealth> results) {
        for (AddressId id : ids) {
            AddressHealth result = results.get(id);
            if (result != null && result.health() != Health.UNKNOWN) {
                return result;
            }
        }
        return AddressHealth.UNCHECKED;
    }

    @Override
    public void onResult(Check check, ProbeResult result, long startedNanos) {
        if (result.outcome() == ProbeResult.Outcome.FAIL) {
            failedNanos.put(check, startedNanos);
        }
        for (AddressId id : users.getOrDefault(check, List.of())) {
            blocked.onResult(id.pool(), check, result, nanoClock.getAsLong());
            follow(id, check, result);
        }
        if (!drill.active()) {
            return;
        }
        for (AddressId id : users.getOrDefault(check, List.of())) {
            switch (drill.onResult(id, result, startedNanos)) {
                case PENDING -> checker.repeatAtFastInterval(check);
                case CHANGED -> onChange.run();
                case UNCHANGED -> {}
            }
            hurryIfWatched(check, id);
        }
    }

    private void follow(AddressId id, Check check, ProbeResult result) {
        AddressHealth known = results.getOrDefault(id, AddressHealth.UNCHECKED);
        if (result.wrongIdentity(known.wrongIdentity()) != known.wrongIdentity()) {
            results.put(id, known.withWrongIdentity(!known.wrongIdentity()));
            onChange.run();
        } else if (result.reason() == ProbeResult.Reason.NOT_RUN) {
            stopAwaiting(List.of(id));
        } else if (result.outcome() == ProbeResult.Outcome.INCONCLUSIVE && known.equals(AddressHealth.AWAITED)) {
            checker.repeatAtFastInterval(check);
        }
    }

    /** Brings the next probes of all DOWN addresses forward. */
    void hurryDown() {
        users.keySet().forEach(checker::hurry);
    }

    /** Whether each of these checks that is DOWN has failed a probe that began after an instant. Hurries the others. */
    boolean failedSince(List<Check> checks, long sinceNanos) {
        List<Check> unconfirmed = checks.stream()
                .filter(check -> checker.health(check) == Health.DOWN)
                .filter(check -> failedNanos.getOrDefault(check, sinceNanos) - sinceNanos <= 0)
                .toList();
        unconfirmed.forEach(checker::hurry);
        return unconfirmed.isEmpty();
    }

    /** Brings the checks of a drill's survivors forward. Call it when a drill has begun. */
    void hurryWatched() {
        users.forEach((check, ids) -> ids.forEach(id -> hurryIfWatched(check, id)));
    }

    private void hurryIfWatched(Check check, AddressId id) {
        if (drill.watchesClosely(id)) {
            checker.repeatAtFastInterval(check);
        }
    }

    @Override
    public void onChange(VerdictChange change) {
        String outcome = change.after() == Health.DOWN ? " failed" : " passed";
        String cause = change.probes() + (change.probes() == 1 ? " check" : " checks") + outcome;
        AddressHealth result =
                new AddressHealth(change.after(), change.after() == Health.UP ? cause : cause + ", " + change.cause());
        users.getOrDefault(change.check(), List.of())
                .forEach(id -> results.merge(id, result, (old, next) -> next.withWrongIdentity(old.wrongIdentity())));
        onChange.run();
    }

    /** A copy of the results of all addresses that have a check. */
    Map<AddressId, AddressHealth> results() {
        return Collections.unmodifiableMap(new HashMap<>(results));
    }

    Map<String, String> blocked() {
        return blocked.reasons();
    }
}
