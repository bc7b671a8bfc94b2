package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.feature.drill.DrillPlan;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The error rate of one node over the window of a plan's abort rule. Not thread-safe. */
@NullMarked
final class ErrorWindow {
    private static final int STEPS = 200;
    /** One stray failure among the first few requests says nothing about a rate. */
    private static final long MIN_FAILURES = 3;

    private record Reading(long millis, long requests, long failed) {}

    private final DrillPlan.Abort rule;
    private final Deque<Reading> readings = new ArrayDeque<>();

    ErrorWindow(DrillPlan.Abort rule) {
        this.rule = rule;
    }

    /** Fills the window from the end of a timeline. Call it first. */
    void restore(Timeline timeline) {
        long windowMillis = rule.window().toMillis();
        long stepMillis = Math.max(1, windowMillis / STEPS);
        long lastMillis = timeline.lastMillis();
        for (long millis = Math.max(0, lastMillis - windowMillis); millis <= lastMillis; millis += stepMillis) {
            readings.addLast(new Reading(
                    millis,
                    Math.round(timeline.at(Timeline.REQUESTS, millis)),
                    Math.round(timeline.at(Timeline.FAILED, millis))));
        }
    }

    /** Takes the cumulative counts. Returns why the drill must end, or null. */
    @Nullable
    String add(long millis, long requests, long failed) {
        long windowMillis = rule.window().toMillis();
        if (readings.isEmpty() || millis - readings.getLast().millis() >= windowMillis / STEPS) {
            readings.addLast(new Reading(millis, requests, failed));
        }
        while (readings.size() > 1 && millis - readings.getFirst().millis() > windowMillis) {
            readings.removeFirst();
        }
        Reading first = readings.getFirst();
        long failures = failed - first.failed();
        long total = Math.max(failures, requests - first.requests());
        boolean tooFew = failures < MIN_FAILURES && rule.errorRate() > 0;
        if (tooFew || (double) failures <= rule.errorRate() * (double) total) {
            return null;
        }
        return "error rate %s (%d of %d requests within %s) passed the limit of %s"
                .formatted(
                        Percent.fine((double) failures / (double) total),
                        failures,
                        total,
                        Units.time(windowMillis),
                        Percent.fine(rule.errorRate()));
    }
}
