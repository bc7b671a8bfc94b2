package io.millrace.proxy.feature.plugin;

import static java.util.Objects.requireNonNull;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The counters and the latest failure of all instances of one plug-in. Threading: any thread. */
@NullMarked
final class PluginStats {
    private static final Logger LOG = LoggerFactory.getLogger(PluginStats.class);
    private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int LOGGED_FRAMES = 8;

    private final String kind;
    private final String name;
    private final Map<PluginFailure.Reason, LongAdder> failures = new EnumMap<>(PluginFailure.Reason.class);
    private final Map<String, LongAdder> events = new HashMap<>();
    private @Nullable String lastFailure;
    private long failedNanos;
    private long loggedNanos = NanoClock.now() - LOG_INTERVAL_NANOS;

    PluginStats(PluginUse use) {
        this.kind = use.kind();
        this.name = use.name();
        Stream.of(PluginFailure.Reason.values()).forEach(reason -> failures.put(reason, new LongAdder()));
    }

    synchronized LongAdder event(String event) {
        if (!event.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,63}") || (events.size() == 64 && !events.containsKey(event))) {
            throw new IllegalArgumentException("counter " + Refused.quoted(event)
                    + " (expected: at most 64 names of letters, digits, '.', '_' and '-')");
        }
        return events.computeIfAbsent(event, unused -> new LongAdder());
    }

    /** @param where such as "route /shop" */
    synchronized void onFailure(String where, PluginFailure failure) {
        requireNonNull(failures.get(failure.reason)).increment();
        lastFailure = where + ": " + failure.getMessage();
        failedNanos = NanoClock.now();
        if (failedNanos - loggedNanos >= LOG_INTERVAL_NANOS) {
            loggedNanos = failedNanos;
            // Not as a throwable, whose message may hold a client's line breaks.
            String frames = Stream.ofNullable(failure.getCause())
                    .flatMap(cause -> Stream.of(cause.getStackTrace()))
                    .limit(LOGGED_FRAMES)
                    .map(frame -> " at " + frame)
                    .collect(Collectors.joining());
            LOG.warn("{} {} failed for {}{}", kind, name, lastFailure, frames);
        }
    }

    synchronized PluginStatusMember.PluginReport report(String provider, int instances) {
        long count = failures.values().stream().mapToLong(LongAdder::sum).sum();
        return new PluginStatusMember.PluginReport(
                kind,
                name,
                provider,
                instances,
                count,
                NanoClock.now() - failedNanos < RECENT_NANOS ? lastFailure : null);
    }

    synchronized void addMetrics(Map<Object, Consumer<Registration>> groups) {
        Tags tags = Tags.of("kind", kind, "plugin", name);
        failures.forEach((reason, count) -> groups.put(
                count,
                metrics -> metrics.counter(
                        "millrace.plugin.failures",
                        "Calls of a plug-in that gave no result",
                        tags.and("reason", Registration.label(reason)),
                        count)));
        events.forEach((event, count) -> groups.put(
                count,
                metrics -> metrics.counter(
                        "millrace.plugin.events", "Events that a plug-in counts", tags.and("event", event), count)));
    }
}
