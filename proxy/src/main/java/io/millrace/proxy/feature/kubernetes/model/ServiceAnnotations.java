package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.spec.Fragments;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/** The annotations {@code millrace.io/} of a Service. */
@NullMarked
record ServiceAnnotations(JsonNode annotations) {

    private static final String CHECK = "millrace.io/health-check";
    private static final String BACKUP_ZONES = "millrace.io/backup-zones";
    private static final List<String> CHECK_KEYS = List.of("interval", "timeout", "port", "host");
    private static final List<String> KNOWN = Stream.concat(
                    Stream.of(BACKUP_ZONES, CHECK), CHECK_KEYS.stream().map(key -> CHECK + "-" + key))
            .toList();

    Set<String> backupZones() {
        return Arrays.stream(annotations.path(BACKUP_ZONES).asString("").split(","))
                .map(String::strip)
                .collect(Collectors.toSet());
    }

    /**
     * The keys of a pool that they set.
     *
     * @param tls whether a path is checked over unverified TLS. Otherwise the check inherits any TLS of its pool
     */
    Map<String, Object> poolKeys(boolean tls) throws Fragments.InvalidException {
        Map<String, Object> check = new HashMap<>();
        CHECK_KEYS.stream()
                .filter(key -> annotations.has(CHECK + "-" + key))
                .forEach(
                        key -> check.put(key, annotations.get(CHECK + "-" + key).asString("")));
        String type = annotations.path(CHECK).asString("").strip();
        if (!annotations.has(CHECK) && check.isEmpty()) {
            return Map.of();
        } else if (type.equals("off")) {
            return Map.of("health-check", "off");
        } else if (type.equals("tcp") || type.equals("grpc")) {
            check.put("type", type);
        } else if (type.startsWith("/")) {
            boolean overTls = tls && !check.containsKey("port");
            check.putAll(overTls ? Map.of("type", "https", "verify", false) : Map.of("type", "http"));
            check.put("path", type);
        } else {
            throw new Fragments.InvalidException(
                    new Refused(CHECK + " is", "a path such as /healthz, tcp, grpc or off").message(type));
        }
        return Map.of("health-check", check);
    }

    /** A warning for each annotation that is not known. */
    List<String> unknown() {
        return annotations
                .propertyStream()
                .map(Map.Entry::getKey)
                .filter(name -> !KNOWN.contains(name))
                .limit(KNOWN.size())
                .map(name -> Refused.unknown("annotation", KNOWN).message(name))
                .toList();
    }
}
