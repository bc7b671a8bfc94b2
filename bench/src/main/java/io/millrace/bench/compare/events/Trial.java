package io.millrace.bench.compare.events;

import io.millrace.bench.compare.host.PauseLog;
import io.millrace.bench.compare.host.Proc;
import io.millrace.bench.load.SteadyLoad;
import io.millrace.bench.load.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The events of one proxy, one after another. Each lasts until the proxy has caught up. */
@NullMarked
final class Trial implements AutoCloseable {
    private static final int MAX_LISTED = 10;
    private static final int CALM_SLOTS = 2 * Timeline.SLOTS_PER_SECOND;
    private static final int MAX_RECOVERY_SLOTS = 30 * Timeline.SLOTS_PER_SECOND;

    /** Enough to see how long connected clients wait, and little enough to leave the core to the handshakes. */
    private static final int RATE_IN_FLOOD = 100;

    private final Rig rig;
    private final Clients clients;
    private final Subject subject;
    private final Result.Setting setting;
    private final List<Path> revisions;
    private final Path configuration;
    private final String startDetail;
    private ProcessHandle primary;
    private final int reloadGapMillis;
    private ProcessHandle serving;
    private @Nullable SteadyLoad load;
    private double handshakePeak;

    /** Starts the proxy, and leaves it idle. */
    Trial(Rig rig, Clients clients, Subject subject, Result.Setting setting, int reloads, int reloadGapMillis)
            throws IOException {
        this.reloadGapMillis = reloadGapMillis;
        this.rig = rig;
        this.clients = clients;
        this.subject = subject;
        this.setting = setting;
        configuration = subject.configure("proxy.conf", 0);
        revisions = IntStream.rangeClosed(1, reloads)
                .mapToObj(revision -> subject.configure("proxy.conf." + revision, revision))
                .toList();
        primary = rig.startZone(Rig.PRIMARY);
        long startNanos = System.nanoTime();
        serving = subject.start(configuration);
        long readyNanos = System.nanoTime();
        subject.awaitStandby();
        startDetail = String.format(
                Locale.ROOT, "start %.1f s; warm-up %.0f s", (readyNanos - startNanos) / 1e9, secondsSince(readyNanos));
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
    }

    void run(Set<Event> events, int warmUpSeconds, Consumer<Result> results) throws IOException {
        boolean warm = false;
        for (Event event : EnumSet.copyOf(events)) {
            if (event != Event.TAKEOVER && !warm) {
                disconnect();
                clients.visit(rig.quietHosts());
                Timeline timeline = connect(setting.rate()).timeline();
                clients.trickle(warmUpSeconds);
                awaitCalm(timeline);
                warm = true;
            }
            results.accept(measure(event, prepare(event)));
            if (event == Event.ZONE) {
                disconnect();
                primary = rig.startZone(Rig.PRIMARY);
            } else if (event == Event.FLOOD) {
                disconnect();
            }
        }
    }

    /** Returns the load that the event meets. */
    private SteadyLoad prepare(Event event) {
        if (event == Event.TAKEOVER || event == Event.WARM_TAKEOVER) {
            return connect(setting.rate());
        }
        if (event == Event.FLOOD) {
            disconnect();
            handshakePeak = clients.handshakePeak();
        }
        SteadyLoad running = load;
        if (running == null) {
            running = connect(event == Event.FLOOD ? RATE_IN_FLOOD : setting.rate());
            awaitCalm(running.timeline());
        }
        running.takeLongestStallMillis();
        return running;
    }

    private Result measure(Event event, SteadyLoad running) throws IOException {
        Timeline timeline = running.timeline();
        // Requests that are still under way meet the event too.
        int first = timeline.complete();
        ProcessHandle before = serving;
        int logged = subject.pauseLog(before).length();
        String detail = cause(event);
        int end = awaitCalm(timeline);
        double stallMillis = running.takeLongestStallMillis();
        long pauseNanos =
                PauseLog.parse(subject.pauseLog(before).substring(logged), 0).longestNanos();
        return new Result(
                Result.FORMAT,
                setting,
                event,
                pauseNanos / 1e6,
                Proc.largestResidentBytes(serving.pid()) >> 20,
                stallMillis,
                detail,
                timeline.slots(first, end));
    }

    private String cause(Event event) throws IOException {
        return switch (event) {
            case TAKEOVER -> startDetail;
            case WARM_TAKEOVER -> "";
            case STEADY -> {
                double before = Proc.cpuTime(serving.pid()).seconds();
                long startNanos = System.nanoTime();
                LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(2));
                double used = Proc.cpuTime(serving.pid()).seconds() - before;
                yield Math.round(100 * used / secondsSince(startNanos)) + " % of the core";
            }
            case BURST -> clients.burst();
            case FLOOD -> clients.flood(handshakePeak);
            case RELOADS ->
                timed(revisions.size(), reloadGapMillis, index -> {
                    Files.move(revisions.get(index), configuration, StandardCopyOption.ATOMIC_MOVE);
                    serving = subject.reload(serving, configuration);
                });
            case SCRAPES -> timed(2, 1000, index -> rig.fetch("metrics"));
            case UPGRADE -> timed(1, 0, index -> serving = subject.upgrade(serving, configuration));
            case ZONE -> {
                primary.destroyForcibly();
                // Time for the health checks to notice.
                LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(3));
                yield "";
            }
        };
    }

    private interface Operation {
        void run(int index) throws IOException;
    }

    /** Runs an operation several times, and lists the durations, or of many the median and the longest. */
    private static String timed(int times, int gapMillis, Operation operation) throws IOException {
        List<Double> seconds = new ArrayList<>();
        for (int index = 0; index < times; index++) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(index == 0 ? 0 : gapMillis));
            long startNanos = System.nanoTime();
            operation.run(index);
            seconds.add(secondsSince(startNanos));
        }
        if (times > MAX_LISTED) {
            seconds.sort(null);
            return String.format(
                    Locale.ROOT,
                    "%d took a median of %.2f s, at most %.2f s",
                    times,
                    seconds.get(times / 2),
                    seconds.getLast());
        }
        return seconds.stream()
                .map(each -> String.format(Locale.ROOT, "%.1f", each))
                .collect(Collectors.joining(", ", "took ", " s"));
    }

    /** Waits for 2 s in which no request is late or lost, for 30 s at most. Returns the slot after them. */
    private static int awaitCalm(Timeline timeline) {
        int now = timeline.slotAt(System.nanoTime());
        Rig.await("the load generator", () -> {
            int end = timeline.complete();
            return end >= now + MAX_RECOVERY_SLOTS
                    || (end >= now + CALM_SLOTS
                            && timeline.slots(end - CALM_SLOTS, end).stream()
                                    .allMatch(slot -> slot.late() + slot.lost() == 0));
        });
        return timeline.complete();
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private SteadyLoad connect(int perSecond) {
        disconnect();
        load = clients.connect(perSecond);
        return load;
    }

    private void disconnect() {
        if (load != null) {
            load.close();
            load = null;
            // Closing the connections is no part of the next event.
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(500));
        }
    }

    @Override
    public void close() throws IOException {
        disconnect();
        // SIGTERM first, so that a profiler in MILLRACE_JVM_OPTS can write its file.
        serving.destroy();
        long startNanos = System.nanoTime();
        Rig.await("the proxy's end", () -> Rig.hasEnded(serving) || secondsSince(startNanos) > 5);
        Rig.kill(serving);
        Rig.kill(primary);
        Files.deleteIfExists(rig.file("access.log"));
    }
}
