package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** What follows a backend's failure: retries and error pages. */
@NullMarked
record FailureAnnotations(Annotations annotations) {

    private static final String DEFAULT_CASES = "error timeout";
    private static final int DEFAULT_TRIES = 3;
    private static final int MAX_RETRIES = 10;

    Map<String, Object> retries() throws InvalidException {
        String cases = annotations.text("proxy-next-upstream", DEFAULT_CASES);
        int tries = cases.contains("off") ? 1 : annotations.number("proxy-next-upstream-tries", DEFAULT_TRIES);
        if (cases.equals(DEFAULT_CASES) && tries == DEFAULT_TRIES) {
            return Map.of();
        }
        Map<String, Object> keys = new HashMap<>();
        keys.put("count", tries == 0 ? MAX_RETRIES : Math.min(MAX_RETRIES, tries - 1));
        if (tries != 1) {
            keys.put(
                    "statuses",
                    Annotations.words(cases).stream()
                            .filter(word -> word.startsWith("http_"))
                            .map(word -> word.substring("http_".length()))
                            .distinct()
                            .toList());
            keys.putAll(
                    cases.contains("non_idempotent") ? Map.of("methods", List.of("POST", "PATCH", "LOCK")) : Map.of());
        }
        return Map.of("retries", keys);
    }

    /** The backend's own page stays hidden, since it may show internals. */
    Map<String, Object> errorPages(List<String> warnings) {
        if (!annotations.has("custom-http-errors") || annotations.isTrue("disable-proxy-intercept-errors")) {
            return Map.of();
        }
        if (annotations.has("default-backend")) {
            warnings.add("the statuses in custom-http-errors get a plain page, not that of default-backend");
        }
        return Map.of(
                "error-pages",
                annotations.list("custom-http-errors", "").stream()
                        .collect(Collectors.toMap(
                                status -> status,
                                status -> Map.of("text", "<h1>Error " + status + "</h1>\n", "backend", true))));
    }
}
