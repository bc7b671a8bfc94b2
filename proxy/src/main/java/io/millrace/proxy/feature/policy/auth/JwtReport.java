package io.millrace.proxy.feature.policy.auth;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys that a node verifies tokens with. */
@NullMarked
record JwtReport(
        List<Keys> keys,

        @JsonPropertyDescription(
                "The configured issuers and audiences that have refused every token; missing if there are none")
        @Nullable
        List<String> unmatched) {

    /** Those of one file or URL. */
    record Keys(
            @JsonPropertyDescription("The file, or the URL without its query")
            String location,

            int count,

            @JsonPropertyDescription("Time since they were last read")
            long ageSeconds,

            @JsonPropertyDescription("Why the last read failed; missing if it did not") @Nullable
            String failure) {}
}
