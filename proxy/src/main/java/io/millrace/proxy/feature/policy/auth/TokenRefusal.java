package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.policy.LocalResponse;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Why a request does not pass {@code auth.jwt}. The names are labels of a metric. */
@NullMarked
enum TokenRefusal implements TokenChecks.Result {
    MISSING(401, "authentication required"),
    MALFORMED(401, "not one signed JWT of at most 16 KiB"),
    ISSUER(401, "wrong issuer"),
    AUDIENCE(401, "wrong audience"),
    EXPIRED(401, "the token has expired or has no exp"),
    EARLY(401, "the token is not valid yet"),
    UNKNOWN_KEY(401, "unknown key"),
    ALGORITHM(401, "the algorithm does not fit the key"),
    SIGNATURE(401, "wrong signature"),
    SCOPE(403, "a required scope is missing"),
    CLAIM(403, "a required claim is missing"),
    NO_KEYS(503, "no keys to verify the token"),
    OVERLOADED(503, "too many token checks");

    private final int status;
    private final String text;
    private final String word = name().toLowerCase(Locale.ROOT);

    TokenRefusal(int status, String text) {
        this.status = status;
        this.text = text;
    }

    /** The reason in the access log. */
    String word() {
        return word;
    }

    /** Whether the fault is the node's, not the client's. */
    boolean isError() {
        return status == 503;
    }

    /** Spec: RFC 6750, section 3. */
    LocalResponse response(List<String> requiredScopes) {
        LocalResponse.Builder response = LocalResponse.error(status, text);
        if (isError()) {
            return response.header("Retry-After", "1")
                    .failure(this == OVERLOADED ? "auth_overloaded" : "auth_failed")
                    .outcome(this == OVERLOADED ? Outcome.SHED : Outcome.FAILED)
                    .build();
        }
        String challenge = "Bearer realm=\"api\"";
        if (this != MISSING) {
            challenge += ", error=\"" + (status == 401 ? "invalid_token" : "insufficient_scope")
                    + "\", error_description=\"" + text + "\"";
        }
        if (this == SCOPE) {
            challenge += ", scope=\"" + String.join(" ", requiredScopes) + "\"";
        }
        return response.header("WWW-Authenticate", challenge)
                .failure("auth_denied")
                .build();
    }
}
