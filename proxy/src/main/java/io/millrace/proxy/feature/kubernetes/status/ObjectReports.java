package io.millrace.proxy.feature.kubernetes.status;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.feature.discovery.RegistryClients;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.DesiredStatus;
import io.millrace.proxy.feature.kubernetes.model.ObjectNames;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Writes the status and the Events of objects, and remembers what needs no writing. Threading: one thread. */
@NullMarked
final class ObjectReports {

    private static final int MAX_MESSAGE = 1024;
    private static final int MAX_EVENTS = 8;

    /** Events expire, by default after an hour. */
    private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** What was last done for an object, and why the server refused it, if it did. */
    private record Done(
            @Nullable DesiredStatus status,
            List<String> warnings,
            String version,
            long nanos,
            @Nullable String problem) {
        boolean isDue(long nowNanos) {
            return problem != null
                    ? nowNanos - nanos > RETRY_NANOS
                    : !warnings.isEmpty() && nowNanos - nanos > REPEAT_NANOS;
        }
    }

    private final ApiCalls api;
    private final ObjectStore store;

    /** An entry ends with the version of its object. */
    private final Map<ApiObject, Done> done = new WeakHashMap<>();

    ObjectReports(ApiCalls api, ObjectStore store) {
        this.api = api;
        this.store = store;
    }

    /**
     * Returns why the server refuses the report of this object; null if it does not.
     *
     * @throws IOException if the server cannot be reached or is overloaded, which concerns all objects
     */
    @Nullable
    String write(Contribution report, long nowNanos) throws IOException, InterruptedException {
        ApiObject object = report.object();
        ObjectStore.Stored stored = store.get(object.key());
        if (stored == null || !stored.object().equals(object)) {
            // The next translation has the new version.
            return null;
        }
        Done before = done.get(object);
        boolean sameWarnings =
                before != null && !before.isDue(nowNanos) && before.warnings().equals(report.warnings());
        if (before != null
                && sameWarnings
                && before.version().equals(stored.resourceVersion())
                && Objects.equals(before.status(), report.status())) {
            return before.problem();
        }
        String now =
                WallClock.source().instant().truncatedTo(ChronoUnit.SECONDS).toString();
        String problem = report.status() == null ? null : writeStatus(stored, report.status(), now);
        if (before == null || !sameWarnings || before.problem() != null) {
            for (String warning : report.warnings().stream().limit(MAX_EVENTS).toList()) {
                String refusal = writeEvent(object, warning, now);
                problem = problem == null ? refusal : problem;
            }
        }
        done.put(object, new Done(report.status(), report.warnings(), stored.resourceVersion(), nowNanos, problem));
        return problem;
    }

    /** The resource version makes the server refuse a merge with an outdated status. The watch then brings the new one. */
    private @Nullable String writeStatus(ObjectStore.Stored stored, DesiredStatus status, String now)
            throws IOException, InterruptedException {
        JsonNode current = ApiObject.parse(stored.status());
        JsonNode wanted = ApiCalls.json(status.over(current, now));
        if (wanted.propertyStream()
                .allMatch(member -> current.has(member.getKey())
                        ? member.getValue().equals(current.get(member.getKey()))
                        : member.getValue().isEmpty())) {
            return null;
        }
        ObjectKey key = stored.object().key();
        return send(
                "the status of " + key,
                "PATCH",
                key.kind().path(key.namespace(), store.apiVersion(key.kind())) + "/" + key.name() + "/status",
                Map.of("metadata", Map.of("resourceVersion", stored.resourceVersion()), "status", wanted));
    }

    /** The name follows from the content, so that a repetition or the next holder of the Lease adds no second Event. */
    private @Nullable String writeEvent(ApiObject object, String warning, String now)
            throws IOException, InterruptedException {
        ObjectKey key = object.key();
        String message = Refused.printable(warning);
        return send(
                "an Event for " + key,
                "POST",
                "/api/v1/namespaces/" + (key.namespace().isEmpty() ? "default" : key.namespace()) + "/events",
                Map.of(
                        "metadata",
                        Map.of("name", "millrace." + ObjectNames.hash(object.uid() + object.generation() + warning)),
                        "involvedObject",
                        Map.of(
                                "apiVersion",
                                store.apiVersion(key.kind()),
                                "kind",
                                key.kind().title(),
                                "namespace",
                                key.namespace(),
                                "name",
                                key.name(),
                                "uid",
                                object.uid()),
                        "type",
                        "Warning",
                        "reason",
                        "InvalidConfiguration",
                        "message",
                        message.substring(0, Math.min(MAX_MESSAGE, message.length())),
                        "source",
                        Map.of("component", "millrace"),
                        "firstTimestamp",
                        now,
                        "lastTimestamp",
                        now,
                        "count",
                        1));
    }

    private @Nullable String send(String what, String method, String path, Object body)
            throws IOException, InterruptedException {
        try {
            api.call(method, path, ApiCalls.json(body));
            return null;
        } catch (RegistryClients.StatusException e) {
            return switch (e.status()) {
                case ApiCalls.CONFLICT, ApiCalls.NOT_FOUND -> null;
                case 401, 429, 502, 503, 504 -> throw e;
                default -> "cannot write " + what + ": " + e.getMessage();
            };
        }
    }
}
