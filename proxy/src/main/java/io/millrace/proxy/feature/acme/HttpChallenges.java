package io.millrace.proxy.feature.acme;

import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Answers HTTP-01 challenges (RFC 8555, section 8.3). Other tokens go to the routes, where a backend may have its own.
 * Threading: any.
 */
@NullMarked
final class HttpChallenges implements RequestFilter {
    private static final String PREFIX = "/.well-known/acme-challenge/";

    private volatile Map<String, LocalResponse> byPath = Map.of();

    void answer(List<Challenge> challenges) {
        Map<String, LocalResponse> next = new HashMap<>();
        challenges.forEach(challenge -> next.put(
                PREFIX + challenge.token(),
                LocalResponse.status(200)
                        .header("Content-Type", "application/octet-stream")
                        .header("Cache-Control", "no-store")
                        .body(challenge.value().getBytes(StandardCharsets.US_ASCII))
                        .build()));
        byPath = next;
    }

    @Override
    public Decision apply(Request request) {
        Map<String, LocalResponse> pending = byPath;
        LocalResponse response = pending.isEmpty() || !request.head().hasPath()
                ? null
                : pending.get(request.head().forwardedPath());
        return response == null ? Decision.CONTINUE : response;
    }
}
