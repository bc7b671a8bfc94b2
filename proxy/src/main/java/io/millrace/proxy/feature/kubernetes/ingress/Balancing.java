package io.millrace.proxy.feature.kubernetes.ingress;

import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The annotations that choose the algorithm of a pool. */
@NullMarked
final class Balancing {

    private static final Pattern VARIABLE =
            Pattern.compile("\\$\\{?(request_uri|uri|(?:binary_)?remote_addr|host|(http|cookie|arg)_(\\w{1,64}))\\b");

    static final String HASH_BY = ".*" + VARIABLE.pattern() + ".*";

    private Balancing() {}

    /** As in ingress-nginx, affinity goes before a hash, and a hash before load-balance. */
    static Map<String, Object> poolKeys(Annotations annotations) {
        if (annotations.has("affinity")) {
            return Map.of();
        }
        // Any one variable keeps equal keys together. The host spreads them least.
        MatchResult variable = VARIABLE.matcher(annotations.text("upstream-hash-by"))
                .results()
                .min(Comparator.comparing(each -> each.group(1).endsWith("host")))
                .orElse(null);
        if (variable != null) {
            return Map.of("balance", "rendezvous", "hash", Map.of("on", key(variable), "bounded-load", "off"));
        }
        return annotations.has("load-balance")
                ? Map.of("balance", annotations.text("load-balance").equals("ewma") ? "peak-ewma" : "round-robin")
                : Map.of();
    }

    private static Object key(MatchResult variable) {
        return switch (Objects.requireNonNullElse(variable.group(2), variable.group(1))) {
            case "request_uri" -> "target";
            case "uri" -> "path";
            case "host" -> Map.of("header", "host");
            case "http" -> Map.of("header", variable.group(3).replace('_', '-'));
            case "cookie" -> Map.of("cookie", variable.group(3));
            case "arg" -> Map.of("query", variable.group(3));
            default -> "source";
        };
    }
}
