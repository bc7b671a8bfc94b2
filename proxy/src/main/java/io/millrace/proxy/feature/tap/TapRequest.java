package io.millrace.proxy.feature.tap;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The body of {@code POST /tap}. A request must pass all filters. */
@NullMarked
record TapRequest(
        @JsonPropertyDescription("Only this listener; may be missing") @Nullable
        String listener,

        @JsonPropertyDescription("Only this route; may be missing") @Nullable
        String route,

        @JsonPropertyDescription("Only this pool; may be missing") @Nullable
        String pool,

        @JsonPropertyDescription("Only requests with an attempt at this endpoint; may be missing") @Nullable
        String endpoint,

        @JsonPropertyDescription("Only this client address or network, behind trusted proxies; may be missing")
        @Nullable
        String client,

        @JsonPropertyDescription("Only this host, without a port; may be missing") @Nullable
        String host,

        @JsonPropertyDescription("Only paths with this prefix; may be missing") @Nullable
        String path,

        @JsonPropertyDescription("Only this method; may be missing") @Nullable
        String method,

        @JsonPropertyDescription("Only request IDs with this prefix; may be missing") @Nullable
        String requestId,

        @JsonPropertyDescription("Only these statuses, such as 5xx or 401,403; may be missing") @Nullable
        String status,

        @JsonPropertyDescription(
                "Only these outcomes: served, failed, abandoned, covered, shed or refused; may be missing")
        @Nullable
        String outcome,

        @JsonPropertyDescription("Only requests that take longer, also while they still run; may be missing") @Nullable
        String slowerThan,

        @JsonPropertyDescription("Whether to show headers; may be missing") @Nullable
        Boolean headers,

        @JsonPropertyDescription("Up to 1h; 1m if missing") @Nullable
        String duration,

        @JsonPropertyDescription("Up to 100000 requests; 100 if missing") @Nullable
        Integer limit) {}
