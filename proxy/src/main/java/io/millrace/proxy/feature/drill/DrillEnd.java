package io.millrace.proxy.feature.drill;

import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/**
 * Why and when a drill ended.
 *
 * @param detail one line for operators, with the numbers of an abort
 * @param by the user who stopped it, or {@code drill} if a node ended it
 * @param node the node that ended it
 * @param at by the clock of that node
 */
@NullMarked
public record DrillEnd(Reason reason, String detail, String by, String node, Instant at) {

    /** What ended the drill. */
    public enum Reason {
        /** Its time was up. */
        EXPIRED,
        /** An operator stopped it. */
        STOPPED,
        /** The error rate passed the plan's limit. */
        ERROR_RATE,
        /** Something that carried the traffic really failed. */
        REAL_FAILURE,
        /** A reload removed a target. */
        RECONFIGURED,
        /** Another drill was started on another node at the same time. */
        SUPERSEDED;

        /** Whether the drill was cut short by something other than its operator. */
        public boolean aborts() {
            return this != EXPIRED && this != STOPPED;
        }
    }
}
