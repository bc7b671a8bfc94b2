package io.millrace.proxy.feature.tap;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One event of a tap's stream. It has exactly one member besides {@code note}. */
@NullMarked
record TapEvent(
        @JsonPropertyDescription("The filters and limits; missing after the first event") @Nullable
        String started,

        @JsonPropertyDescription("Missing in other events") @Nullable
        TappedRequest request,

        @JsonPropertyDescription("Matching requests that were lost since the last such event; missing in other events")
        @Nullable
        Long dropped,

        @JsonPropertyDescription("limit, time, upgrade, stop or access; missing before the last event") @Nullable
        String ended,

        @JsonPropertyDescription(
                "Which clients the tap cannot see; may be missing, and always is after the first event")
        @Nullable
        String note) {}
