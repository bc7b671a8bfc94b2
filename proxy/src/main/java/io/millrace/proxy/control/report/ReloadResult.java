package io.millrace.proxy.control.report;

import java.time.Instant;
import java.util.List;

/**
 * What came of a reload.
 *
 * @param at when it ended
 * @param problems why nothing has changed, each a line for the operator; empty when the new configuration is in force
 */
public record ReloadResult(Instant at, Outcome outcome, List<String> problems) {

    /** The three ends of a reload. */
    public enum Outcome {
        OK,
        /** The file, or one that it names, cannot be used. */
        INVALID,
        /** The configuration is fine, and could not be put in force. */
        FAILED
    }

    public ReloadResult {
        problems = List.copyOf(problems);
    }
}
