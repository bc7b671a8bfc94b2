package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;

/** This process. */
public record NodeReport(
        String name,

        @JsonPropertyDescription("The node's zone; missing if none is configured")
        String zone,

        String version,
        ReadyReport readiness,

        @JsonPropertyDescription("Open client connections and UDP flows")
        int connections,

        int connectionLimit) {}
