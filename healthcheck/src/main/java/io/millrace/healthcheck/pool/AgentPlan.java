package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.schedule.Check;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The agent of a member.
 *
 * @param check polls it with a {@link Probe.Agent}
 * @param weighs whether its percentage scales the member's weight
 * @param applied the reported states that the member's plan includes; the monitor sets it
 */
@NullMarked
public record AgentPlan(Check check, boolean weighs, AgentReport applied) {

    public AgentPlan(Check check, boolean weighs) {
        this(check, weighs, AgentReport.INITIAL);
    }

    /** Equal for the same request to the same address, so that a report outlives a change of the interval. */
    String id() {
        return check.target().address().getAddress().getHostAddress() + " "
                + check.target().address().getPort() + " " + ((Probe.Agent) check.probe()).send();
    }

    /** One check for each link. */
    List<Check> polls() {
        return check.links().isEmpty()
                ? List.of(check)
                : check.links().stream().map(check::over).toList();
    }
}
