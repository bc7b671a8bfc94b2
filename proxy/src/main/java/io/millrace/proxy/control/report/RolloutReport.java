package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A reload of the cluster, one node at a time. */
@NullMarked
public record RolloutReport(
        String id,
        RolloutState state,

        @JsonPropertyDescription("Why it is undone; else empty")
        String detail,

        @JsonPropertyDescription("In the order in which they reload")
        List<RolloutNode> nodes,

        @JsonPropertyDescription("Nodes that were unreachable at the start, and take no part")
        List<String> skipped) {

    /** How far the whole reload is. */
    public enum RolloutState {
        RUNNING,
        KEPT,
        UNDOING,
        UNDONE
    }

    /** How far one node is. */
    public enum RolloutStep {
        /** It has not checked its file yet. */
        ASKED,
        /** Its file is valid, and it waits for its turn. */
        READY,
        WATCHING,
        KEPT,
        /** Its file is invalid, or its change did not stay. */
        FAILED,
        UNDONE,
        UNDO_FAILED
    }

    /** One node's part. */
    public record RolloutNode(String name, RolloutStep step, String detail) {}
}
