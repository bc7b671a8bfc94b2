package io.millrace.proxy.feature.kubernetes;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The state of the controller. */
@NullMarked
record KubernetesReport(
        String className,

        @JsonPropertyDescription("Whether the first lists have been applied")
        boolean applied,

        @JsonPropertyDescription("Whether this node holds the Lease, and so writes status")
        boolean leader,

        int objects,
        long updates,

        @JsonPropertyDescription("Why routes and endpoints may be out of date; may be missing") @Nullable
        String problem,

        @JsonPropertyDescription("Why status or Events are not written; may be missing") @Nullable
        String statusProblem,

        @JsonPropertyDescription("The first 100 warnings about objects")
        List<String> warnings) {}
