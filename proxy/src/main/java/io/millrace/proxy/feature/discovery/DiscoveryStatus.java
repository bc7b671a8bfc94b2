package io.millrace.proxy.feature.discovery;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The discovery of one pool. */
@NullMarked
record DiscoveryStatus(
        String pool,

        @JsonPropertyDescription("What is looked up, such as kubernetes prod/shop")
        String source,

        @JsonPropertyDescription(
                "ok, waiting (for the first response), failing, or held (an empty or possibly old set is held back)")
        String state,

        @JsonPropertyDescription("Whether the age is above stale-after")
        boolean stale,

        @JsonPropertyDescription("Discovered endpoints in use")
        int endpoints,

        @JsonPropertyDescription("Time since the source last confirmed them, or since discovery began")
        long ageMillis,

        @JsonPropertyDescription("Why they may be out of date; may be missing") @Nullable
        String problem) {

    boolean troubled() {
        return stale || !state.equals("ok");
    }

    String cause() {
        return Objects.requireNonNullElse(problem, "no response from the source");
    }
}
