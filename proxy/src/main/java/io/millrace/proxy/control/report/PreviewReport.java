package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What a reload of the file would change, and what that would do. Each list has at most 200 items. */
@NullMarked
public record PreviewReport(
        @JsonPropertyDescription("Why the configuration cannot be used; if there are any, the other lists are empty")
        List<String> problems,

        @JsonPropertyDescription("One line for each changed value, with *** for secrets")
        List<String> differences,

        @JsonPropertyDescription("The number of recent HTTP requests in the sample")
        int sampled,

        @JsonPropertyDescription("The requests that would go elsewhere, the largest share first")
        List<RouteShift> traffic,

        @JsonPropertyDescription("New endpoints, and those with a changed check, each probed once")
        List<TrialResult> endpoints,

        @JsonPropertyDescription("Sessions in tables that would move")
        List<MovedSessions> sessions,

        @JsonPropertyDescription("Changed keys that only millrace upgrade or a restart applies")
        List<String> needsUpgrade,

        @JsonPropertyDescription("Warnings, and what the preview cannot judge")
        List<String> notes) {

    public static final int MAX_ITEMS = 200;

    /** What would become of some requests. */
    public enum ShiftKind {
        MOVED,
        /** No route or listener would take them. */
        LOST,
        /** It depends on something that the sample does not hold. */
        UNKNOWN
    }

    /** Requests of one listener that go to {@code from} now. */
    public record RouteShift(
            String listener,
            ShiftKind kind,
            String from,
            String to,

            @JsonPropertyDescription("Percent of the node's recent requests")
            double percent) {}

    /** The result of one probe. */
    public record TrialResult(String pool, String endpoint, boolean passed, String result) {}

    /** The sessions of one pool that would lose their endpoint. */
    public record MovedSessions(String pool, long sessions) {}

    public static PreviewReport refused(List<String> problems) {
        return new PreviewReport(
                limited(problems), List.of(), 0, List.of(), List.of(), List.of(), List.of(), List.of());
    }

    /** At most {@link #MAX_ITEMS} lines, of which the last counts the rest. */
    public static List<String> limited(List<String> lines) {
        if (lines.size() <= MAX_ITEMS) {
            return lines;
        }
        List<String> first = new ArrayList<>(lines.subList(0, MAX_ITEMS - 1));
        first.add("... and " + (lines.size() - first.size()) + " more");
        return first;
    }
}
