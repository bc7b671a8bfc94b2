package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/**
 * One entry in the {@code matches} of a rule.
 *
 * @param keys those of a route's {@code match}
 * @param rank its precedence by the specification; a higher one wins
 */
@NullMarked
record RuleMatch(Map<String, Object> keys, long rank) {

    /** Above the longest path, service or method. */
    private static final long LENGTH_LIMIT = 1 << 11;

    /** Above the largest number of headers or query parameters. */
    private static final long COUNT_LIMIT = 1 << 5;

    static RuleMatch of(ObjectKind kind, JsonNode match) throws Fragments.InvalidException {
        Map<String, Object> keys = new HashMap<>();
        long rank = switch (kind) {
            case HTTP_ROUTE -> addPathAndMethod(match, keys);
            case GRPC_ROUTE -> addGrpcMethod(match.path("method"), keys);
            default -> 0;
        };
        rank = rank * COUNT_LIMIT + addValues(match.path("headers"), "headers", keys);
        rank = rank * COUNT_LIMIT + addValues(match.path("queryParams"), "query", keys);
        return new RuleMatch(keys, rank);
    }

    /** Exact paths go first, then regular expressions, then the longest prefix. */
    private static long addPathAndMethod(JsonNode match, Map<String, Object> keys) throws Fragments.InvalidException {
        String path = match.at("/path/value").asString("/");
        long rank;
        if (match.at("/path/type").asString("PathPrefix").equals("PathPrefix")) {
            keys.put("path", path);
            rank = (long) path.length() - (path.endsWith("/") ? 1 : 0);
        } else if (isRegex(match.path("path"))) {
            keys.put("path-regex", whole(path));
            rank = LENGTH_LIMIT;
        } else {
            keys.put("path", "=" + path);
            rank = LENGTH_LIMIT + 1;
        }
        if (match.has("method")) {
            keys.put("method", match.get("method").asString(""));
        }
        return rank * LENGTH_LIMIT + (match.has("method") ? 1 : 0);
    }

    private static long addGrpcMethod(JsonNode match, Map<String, Object> keys) throws Fragments.InvalidException {
        String service = match.path("service").asString("");
        String method = match.path("method").asString("");
        if (isRegex(match)) {
            keys.put("path-regex", "^/" + segment(service) + "/" + segment(method) + "$");
        } else if (!service.isEmpty()) {
            String path = "/" + (service.startsWith(".") ? service.substring(1) : service);
            keys.put("path", method.isEmpty() ? path : "=" + path + "/" + method);
        } else if (!method.isEmpty()) {
            keys.put("path-suffix", "/" + method);
        }
        return service.length() * LENGTH_LIMIT + method.length();
    }

    private static String segment(String regex) {
        return regex.isEmpty() ? "[^/]+" : "(?:" + regex.replaceAll("^\\^|\\$$", "") + ")";
    }

    /** Of several entries with one name, only the first counts. Returns the number of names. */
    private static int addValues(JsonNode entries, String key, Map<String, Object> keys)
            throws Fragments.InvalidException {
        Map<String, Object> byName =
                key.equals("headers") ? new TreeMap<>(String.CASE_INSENSITIVE_ORDER) : new TreeMap<>();
        for (JsonNode entry : entries) {
            String value = entry.path("value").asString("");
            byName.putIfAbsent(entry.path("name").asString(""), isRegex(entry) ? Map.of("regex", whole(value)) : value);
        }
        if (!byName.isEmpty()) {
            keys.put(key, byName);
        }
        return byName.size();
    }

    private static boolean isRegex(JsonNode match) throws Fragments.InvalidException {
        return switch (match.path("type").asString("Exact")) {
            case "Exact" -> false;
            case "RegularExpression" -> true;
            default -> throw new Fragments.InvalidException("unsupported type of match " + match.path("type"));
        };
    }

    private static String whole(String regex) {
        return "^(?:" + regex + ")$";
    }
}
