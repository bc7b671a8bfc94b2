package io.millrace.healthcheck.pool;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The state of a member's agent, for display.
 *
 * @param weightPercent the part of the member's weight that is in use, which may lag behind the report
 * @param failure why its polls get no valid reply; null while they do
 */
@NullMarked
public record AgentStatus(
        AgentReport report, int weightPercent, @Nullable String failure) {}
