package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/** The watch over one reload. */
@NullMarked
public record GuardReport(
        String id,
        GuardState state,
        Instant startedAt,
        long windowMillis,
        long remainingMillis,

        @JsonPropertyDescription("Requests and connections since the reload")
        long requests,

        @JsonPropertyDescription("Those of them that failed")
        long failures,

        @JsonPropertyDescription("Why the change did not stay; else empty")
        String detail) {

    /** Whether the window is open, or how it ended. */
    public enum GuardState {
        WATCHING,
        KEPT,
        REVERTED,
        REVERT_FAILED,
        /** Another reload, a rollback or the node's stop came first. */
        INTERRUPTED
    }

    public GuardReport ended(GuardState end, String why) {
        return new GuardReport(id, end, startedAt, windowMillis, 0, requests, failures, why);
    }
}
