package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AddressHealth;
import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.Conditions;
import io.millrace.gtm.model.AddressId;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the answer table whenever health, overrides or holds change, and reports the events. Runs on the event loop,
 * except for {@link #status} and {@link #generation}.
 *
 * <p>The first change is applied at once. Further changes wait for a multiple of the time that the last update took, so
 * that a large configuration cannot keep the loop from its health checks.
 */
@NullMarked
final class Decider {
    private static final Logger LOG = LoggerFactory.getLogger(Decider.class);
    private static final int PAUSE_PER_UPDATE_TIME = 3;
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final EventLoop loop;
    private final LongSupplier nanoClock;
    private final Supplier<Map<AddressId, AddressHealth>> localResults;
    private final DrillLayer drill;
    private final Consumer<List<TrafficEvent>> listener;
    private final List<TrafficEvent> pending = new ArrayList<>();
    final OverrideTable overrides = new OverrideTable(pending::add);
    final FailbackHolds holds = new FailbackHolds();
    VerdictRule rule = VerdictRule.LOCAL;

    private volatile Generation generation;
    private volatile TrafficStatus status;
    private @Nullable ScheduledFuture<?> timer;
    private boolean updateQueued;
    private long pauseEndNanos;
    private boolean stopped;

    Decider(
            EventLoop loop,
            LongSupplier nanoClock,
            Generation first,
            Supplier<Map<AddressId, AddressHealth>> localResults,
            DrillLayer drill,
            Consumer<List<TrafficEvent>> listener) {
        this.loop = loop;
        this.nanoClock = nanoClock;
        this.localResults = localResults;
        this.drill = drill;
        this.listener = listener;
        generation = first;
        status = new TrafficStatus(first.table, Map.of(), Map.of(), List.of(), nanoClock);
        pauseEndNanos = nanoClock.getAsLong();
    }

    TrafficStatus status() {
        return status;
    }

    Generation generation() {
        return generation;
    }

    /** Switches to a new configuration. */
    void activate(Generation next) {
        reportGeoChanges(generation.geoFiles, next.geoFiles);
        next.succeed(generation);
        generation = next;
        update();
    }

    /** Switches to new GeoIP data, unless {@code owner} was replaced while the files were being read. */
    void replaceGeo(Generation owner, List<GeoFile> files, AnswerTable table) {
        if (owner.equals(generation)) {
            reportGeoChanges(owner.geoFiles, files);
            owner.geoFiles = files;
            update(table);
        }
    }

    private void reportGeoChanges(List<GeoFile> before, List<GeoFile> after) {
        for (GeoFile file : after) {
            for (GeoFile old : before) {
                if (old.path().equals(file.path()) && !old.equals(file)) {
                    String problem = file.problem();
                    pending.add(new TrafficEvent(
                            problem == null ? TrafficEvent.Kind.GEOIP_RELOADED : TrafficEvent.Kind.GEOIP_FAILED,
                            "geoip",
                            file.path().toString(),
                            old.problem() == null ? "loaded" : "stale",
                            problem == null ? "loaded" : "stale",
                            List.of(problem == null ? "the file changed" : problem + "; the old data stays in use")));
                }
            }
        }
    }

    void updateSoon() {
        if (!updateQueued) {
            schedule(Math.max(0, pauseEndNanos - nanoClock.getAsLong()));
            updateQueued = true;
        }
    }

    void update() {
        update(generation.table);
    }

    private void update(AnswerTable base) {
        if (stopped) {
            return;
        }
        long nowNanos = nanoClock.getAsLong();
        overrides.expire(nowNanos);
        holds.expire(nowNanos);
        Map<AddressId, AddressHealth> local = localResults.get();
        AnswerTable real = base.with(
                new Conditions(verdicts(local), overrides.copy(), holds.all().keySet()));
        AnswerTable table = drill.apply(real, nowNanos);
        generation.table = table;
        if (!local.containsValue(AddressHealth.AWAITED)) {
            generation.forgetPrevious();
        }
        holds.follow(real, nowNanos);
        List<TrafficEvent> events = new ArrayList<>(pending);
        pending.clear();
        events.addAll(drill.changes(status.table(), table, real, holds.takeReleases()));
        status = new TrafficStatus(table, local, holds.all(), generation.geoFiles, nanoClock);

        long endNanos = nanoClock.getAsLong();
        long pauseNanos = Math.min(MAX_PAUSE_NANOS, PAUSE_PER_UPDATE_TIME * (endNanos - nowNanos));
        pauseEndNanos = endNanos + pauseNanos;
        schedule(Math.max(
                pauseNanos, Math.min(overrides.nextExpiryInNanos(endNanos), holds.nextExpiryInNanos(endNanos))));
        try {
            listener.accept(events);
        } catch (RuntimeException e) {
            LOG.error("a listener of the traffic manager failed", e);
        }
    }

    private Map<AddressId, AddressHealth> verdicts(Map<AddressId, AddressHealth> local) {
        if (rule.equals(VerdictRule.LOCAL)) {
            return local;
        }
        Map<AddressId, AddressHealth> verdicts = new HashMap<>(local);
        verdicts.replaceAll(rule::verdict);
        return verdicts;
    }

    /** Replaces the timer. {@code Long.MAX_VALUE} only cancels it. */
    private void schedule(long delayNanos) {
        updateQueued = false;
        if (timer != null) {
            timer.cancel(false);
        }
        timer = stopped || delayNanos == Long.MAX_VALUE
                ? null
                : loop.schedule(this::onTimer, delayNanos, TimeUnit.NANOSECONDS);
    }

    private void onTimer() {
        try {
            update();
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.error("updating the DNS answers failed; trying again", e);
            schedule(TimeUnit.SECONDS.toNanos(1));
        }
    }

    void stop() {
        stopped = true;
        schedule(Long.MAX_VALUE);
    }
}
