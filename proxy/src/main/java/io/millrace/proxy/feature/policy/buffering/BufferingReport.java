package io.millrace.proxy.feature.policy.buffering;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The disk space of buffered bodies. */
@NullMarked
record BufferingReport(
        String directory,
        int files,
        long usedBytes,
        long quotaBytes,

        @JsonPropertyDescription("Why bodies are streamed instead; missing if they are not") @Nullable
        String failure) {}
