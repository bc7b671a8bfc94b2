package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import java.time.Instant;
import java.util.List;

/** A change in the health of a pool, as alarms tell it. */
public record EventReport(
        @JsonPropertyDescription("What changed, as in the log")
        String event,

        @JsonPropertyDescription("Whether the event reports a problem")
        boolean trouble,

        @JsonPropertyDescription("Sequence number in this process, starting at 1")
        long sequence,

        Instant at,
        String pool,

        @JsonPropertyDescription("The endpoint, zone NAME, tier N, or the pool")
        String subject,

        String before,
        String after,

        @JsonPropertyDescription(
                "False while the traffic shift is being measured; the event then repeats with the same sequence")
        boolean measured,

        @JsonPropertyDescription("The name of the drill that caused it; missing for a real event")
        String drill,

        TimesReport times,
        List<CauseReport> causes) {

    /** How long it took, each from the first sign. What is not known is missing. */
    public record TimesReport(
            @JsonPropertyDescription("Time until the endpoint's state was decided")
            Long verdictNanos,

            @JsonPropertyDescription("Time until new traffic was redirected")
            Long sharesNanos,

            @JsonPropertyDescription("Time until half of the traffic had moved")
            Long halfMovedNanos,

            @JsonPropertyDescription("Time until 90 percent of the traffic had moved")
            Long mostMovedNanos,

            @JsonPropertyDescription("Time until all traffic had moved")
            Long allMovedNanos) {

        static TimesReport of(Times times) {
            return new TimesReport(
                    knownOrNull(times.verdictNanos()),
                    knownOrNull(times.sharesNanos()),
                    knownOrNull(times.halfMovedNanos()),
                    knownOrNull(times.mostMovedNanos()),
                    knownOrNull(times.allMovedNanos()));
        }

        private static Long knownOrNull(long nanos) {
            return nanos == Times.NOT_KNOWN ? null : nanos;
        }
    }

    /** One link of the chain that led here. */
    public record CauseReport(
            @JsonPropertyDescription("Sequence number of the causing event; missing for an observation")
            Long sequence,

            String words) {

        static CauseReport of(Cause cause) {
            return new CauseReport(cause.sequence() == Cause.NO_TRANSITION ? null : cause.sequence(), cause.words());
        }
    }

    public static EventReport of(Transition transition) {
        return new EventReport(
                transition.kind().name(),
                transition.kind().trouble(),
                transition.sequence(),
                transition.at(),
                transition.pool(),
                transition.subject(),
                transition.before(),
                transition.after(),
                transition.measured(),
                transition.drill(),
                TimesReport.of(transition.times()),
                transition.causes().stream().map(CauseReport::of).toList());
    }
}
