package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The endpoints of an override, as one node sees them. */
@NullMarked
public record TargetReport(
        String node,

        @JsonPropertyDescription("Active requests and connections; missing if the node did not report") @Nullable
        Long inFlight,

        @JsonPropertyDescription("After a return to service, the first 20 endpoints that are DOWN")
        List<String> down,

        @JsonPropertyDescription("After a return to service, the first 20 endpoints whose checks have not finished")
        List<String> checking) {

    /** The report for a node that is unreachable, too slow or too old, or that lacks the pool. */
    public static TargetReport unknown(String node) {
        return new TargetReport(node, null, List.of(), List.of());
    }
}
