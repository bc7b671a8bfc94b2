package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.TableConfig;

/** The table of sessions by which clients of a pool stay with their endpoints. */
public record SessionsReport(
        String pool,

        @JsonPropertyDescription("What identifies a client") TableConfig.On on,

        @JsonPropertyDescription("Number of sessions, including those that just expired")
        long sessions,

        @JsonPropertyDescription("Maximum number of sessions")
        long limit,

        @JsonPropertyDescription("Sessions evicted early from a full table")
        long evicted,

        long memoryBytes) {}
