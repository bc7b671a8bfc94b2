package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;

/** Whether clients ought to be sent here. */
public record ReadyReport(
        boolean ready,

        @JsonPropertyDescription("Why the node is not ready; empty if it is")
        List<String> reasons) {

    public static ReadyReport of(List<String> reasons) {
        return new ReadyReport(reasons.isEmpty(), List.copyOf(reasons));
    }
}
