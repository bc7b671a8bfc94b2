package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.verdict.ProbeResult;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What is known of one agent, for all members that use it. Threading: the health loop. */
@NullMarked
final class Agent {

    private AgentReport report;
    private boolean awaited = true;
    private @Nullable Long repliedNanos;
    private @Nullable String failure;

    Agent(AgentReport known) {
        report = known;
    }

    AgentReport report() {
        return report;
    }

    /** Whether new members wait for its first reply. */
    boolean awaited() {
        return awaited;
    }

    /** Returns whether it was awaited. */
    boolean stopAwaiting() {
        boolean before = awaited;
        awaited = false;
        return before;
    }

    /** Takes the result of a poll. Returns whether its members need to know. */
    boolean onResult(ProbeResult result, Duration interval, long startedNanos) {
        AgentReport before = report;
        boolean replied = result.outcome() == ProbeResult.Outcome.PASS;
        AgentReport next = replied ? report.after(result.detail()) : null;
        if (next != null) {
            report = next;
            repliedNanos = startedNanos;
            failure = null;
        } else if (repliedNanos == null || startedNanos - repliedNanos > interval.toNanos() * 3 / 2) {
            // One lost poll is no failure, and neither is one dead link of several.
            failure = replied ? "invalid reply: " + result.detail() : result.toString();
        }
        return stopAwaiting() || !report.equals(before);
    }

    /** For an event. */
    String cause() {
        return repliedNanos == null && report.equals(AgentReport.INITIAL)
                ? "the agent has not replied"
                : "the agent reports " + report.asReply();
    }

    AgentStatus status(int weightPercent) {
        return new AgentStatus(report, weightPercent, failure);
    }
}
