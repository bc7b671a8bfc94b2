package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.value.EditableHeaders;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/** Translates the filters, timeouts and backends of a rule into the keys of a route. */
@NullMarked
final class RulePolicies {

    private static final Set<String> FIELDS = Set.of("name", "matches", "filters", "backendRefs", "timeouts");
    private static final Pattern DURATION_PART = Pattern.compile("([0-9]{1,5})(ms|h|m|s)");
    private static final long MAX_TIMEOUT_MILLIS = TimeUnit.HOURS.toMillis(24);
    private static final Map<String, String> CORS_LISTS = Map.of(
            "allowOrigins",
            "origins",
            "allowMethods",
            "methods",
            "allowHeaders",
            "headers",
            "exposeHeaders",
            "expose-headers");

    private RulePolicies() {}

    /** The port is that of the Gateway's listener. */
    static Map<String, Object> of(JsonNode rule, int port, RuleBackends backends) throws Fragments.InvalidException {
        RuleBackends.Action action = backends.action(rule.path("backendRefs"));
        for (Map.Entry<String, JsonNode> field : rule.properties()) {
            if (!FIELDS.contains(field.getKey())) {
                throw new Fragments.InvalidException(field.getKey() + " is not supported");
            }
        }
        Map<String, Object> keys = new HashMap<>();
        for (JsonNode filter : rule.path("filters")) {
            String type = filter.path("type").asString("");
            switch (type) {
                case "RequestHeaderModifier" ->
                    add(keys, "request-headers", headerEdits(filter.path("requestHeaderModifier")));
                case "ResponseHeaderModifier" ->
                    add(keys, "response-headers", headerEdits(filter.path("responseHeaderModifier")));
                case "RequestRedirect" -> add(keys, "redirect", redirect(filter.path("requestRedirect"), port));
                case "URLRewrite" -> add(keys, "rewrite", rewrite(filter.path("urlRewrite")));
                case "RequestMirror" -> add(keys, "mirror", mirror(filter.path("requestMirror"), action, backends));
                case "CORS" -> add(keys, "cors", cors(filter.path("cors")));
                default -> throw new Fragments.InvalidException("the filter " + type + " is not supported");
            }
        }
        if (action.pools().isEmpty()) {
            keys.remove("mirror");
        }
        if (!keys.containsKey("redirect")) {
            add(keys, "timeouts", timeouts(rule.path("timeouts")));
            keys.putAll(action.keys());
        }
        return keys;
    }

    private static void add(Map<String, Object> keys, String policy, Map<String, Object> settings)
            throws Fragments.InvalidException {
        if (!settings.isEmpty() && keys.put(policy, settings) != null) {
            throw new Fragments.InvalidException("a second " + policy + " filter is not supported");
        }
    }

    private static Map<String, Object> headerEdits(JsonNode filter) {
        Map<String, Object> edits = new HashMap<>();
        for (String operation : List.of("set", "add")) {
            Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            filter.path(operation)
                    .forEach(each -> headers.putIfAbsent(
                            each.path("name").asString(""),
                            Fragments.literal(each.path("value").asString(""))));
            edits.put(operation, headers);
        }
        // A final asterisk would be a wildcard. Hop-by-hop headers are never passed on.
        edits.put(
                "remove",
                texts(filter.path("remove")).stream()
                        .filter(name -> !name.endsWith("*") && !EditableHeaders.isFixed(name))
                        .toList());
        return edits;
    }

    private static Map<String, Object> redirect(JsonNode filter, int listenerPort) {
        Map<String, Object> keys = hostAndPrefix(filter);
        keys.put("status", filter.path("statusCode").asInt(302));
        String scheme = filter.path("scheme").asString("");
        keys.put(
                "port", filter.path("port").asInt(scheme.isEmpty() ? listenerPort : scheme.equals("https") ? 443 : 80));
        if (!scheme.isEmpty()) {
            keys.put("scheme", scheme);
        }
        path(filter, "replaceFullPath").ifPresent(path -> keys.put("path", path));
        return keys;
    }

    private static Map<String, Object> rewrite(JsonNode filter) {
        Map<String, Object> keys = hostAndPrefix(filter);
        path(filter, "replaceFullPath").ifPresent(path -> {
            keys.put("regex", "(?s)^.*");
            keys.put("to", path.replace("$", "$$").replace("\\", "%5C").replace("?", "%3F"));
        });
        return keys;
    }

    private static Map<String, Object> hostAndPrefix(JsonNode filter) {
        Map<String, Object> keys = new HashMap<>();
        if (filter.has("hostname")) {
            keys.put("host", Fragments.literal(filter.get("hostname").asString("")));
        }
        // The specification ignores a final slash.
        path(filter, "replacePrefixMatch").ifPresent(prefix -> keys.put("prefix", prefix.replaceFirst("(?<=.)/$", "")));
        return keys;
    }

    private static Optional<String> path(JsonNode filter, String field) {
        return Optional.ofNullable(filter.path("path").get(field))
                .map(value -> value.asString(""))
                .map(path -> path.startsWith("/") ? path : "/" + path);
    }

    /** A mirror without a valid backend is left out. */
    private static Map<String, Object> mirror(JsonNode filter, RuleBackends.Action action, RuleBackends backends)
            throws Fragments.InvalidException {
        String pool = backends.pool(filter.path("backendRef"));
        if (pool != null && action.pools().contains(pool)) {
            backends.warnings.add("the mirror to " + pool + " is left out, because that is a backend of its rule");
            return Map.of();
        }
        double percent = filter.has("fraction")
                ? 100.0
                        * filter.at("/fraction/numerator").asInt(0)
                        / filter.at("/fraction/denominator").asInt(100)
                : filter.path("percent").asInt(100);
        return pool == null || percent < 0.005
                ? Map.of()
                : Map.of("pool", pool, "percent", String.format(Locale.ROOT, "%.2f", percent));
    }

    private static Map<String, Object> cors(JsonNode filter) {
        Map<String, Object> keys = new HashMap<>();
        CORS_LISTS.forEach((field, key) -> keys.put(key, texts(filter.path(field))));
        keys.put("credentials", filter.path("allowCredentials").asBoolean(false));
        keys.put("unsafe-any-origin", true);
        keys.put("max-age", filter.path("maxAge").asInt(5) + "s");
        return keys;
    }

    /** Without retries, both timeouts cover the same exchange. They replace the pool's wait for the response headers. */
    private static Map<String, Object> timeouts(JsonNode timeouts) {
        if (timeouts.isEmpty()) {
            return Map.of();
        }
        OptionalLong shortest = timeouts.valueStream()
                .mapToLong(each -> millis(each.asString("")))
                .filter(millis -> millis > 0)
                .min();
        String limit = Math.min(MAX_TIMEOUT_MILLIS, shortest.orElse(MAX_TIMEOUT_MILLIS)) + "ms";
        return Map.of("request", shortest.isPresent() ? limit : "off", "response-head", limit);
    }

    /** Of a duration such as 1m30s, whose form the CRD has checked. */
    private static long millis(String duration) {
        return DURATION_PART
                .matcher(duration)
                .results()
                .mapToLong(part -> Long.parseLong(part.group(1))
                        * switch (part.group(2)) {
                            case "h" -> 3_600_000;
                            case "m" -> 60_000;
                            case "s" -> 1000;
                            default -> 1;
                        })
                .sum();
    }

    private static List<String> texts(JsonNode list) {
        return list.valueStream().map(value -> value.asString("")).toList();
    }
}
