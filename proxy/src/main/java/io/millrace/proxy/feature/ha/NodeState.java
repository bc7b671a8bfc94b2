package io.millrace.proxy.feature.ha;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A node's own account of its drain. */
@NullMarked
record NodeState(
        String name,
        DrainProgress.Phase state,

        @JsonPropertyDescription("Whether its /ready passes")
        boolean ready,

        @JsonPropertyDescription("Whether an undrained peer is ready to take over from it")
        boolean hasSuccessor,

        @JsonPropertyDescription("The virtual addresses that it holds")
        List<String> holds,

        @JsonPropertyDescription("Its client connections and UDP flows")
        int inFlight,

        @JsonPropertyDescription("What its drain still waits for; missing if it is complete, or there is none")
        @Nullable
        String pending) {}
