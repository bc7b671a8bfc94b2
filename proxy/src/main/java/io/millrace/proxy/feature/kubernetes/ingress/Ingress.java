package io.millrace.proxy.feature.kubernetes.ingress;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One version of an Ingress, by itself. It is compared by identity, which keeps the steps that hold it cheap. Immutable. */
@NullMarked
final class Ingress {

    record Read(ApiObject object) implements Inputs.Query<Ingress> {
        @Override
        public Ingress compute(Inputs inputs) {
            return new Ingress(object, inputs.settings().ingress());
        }
    }

    /** Also the limit for its hosts. */
    static final int MAX_PATHS = 1000;

    private static final Pattern HOST =
            Pattern.compile("(?=.{1,253}$)(?:\\*\\.)?[a-z0-9-]{1,63}(?:\\.[a-z0-9-]{1,63})*");

    final ApiObject object;
    final Annotations annotations;

    /** Empty if it names none. */
    final String className;

    final boolean hasLegacyClass;
    final boolean isCanary;
    final boolean usesRegex;

    /** If so, it has its first hosts, each with one path that covers it. */
    final boolean isTooLarge;

    /** The hosts of the rules that can get the requests for its hosts beyond the limit. */
    final Set<String> uncoveredHosts;

    final Map<String, List<IngressPath>> pathsByHost = new LinkedHashMap<>();

    /** Those that the operator has given to other namespaces. They are not in {@link #pathsByHost}. */
    final List<String> forbiddenHosts;

    /** Its other hosts, also those beyond the limit. A canary claims none. */
    final List<String> claimedHosts;

    /** The forbidden hosts and its aliases, on which its guards are missing. */
    final List<String> ignoredHosts;

    /** Why no Ingress of its tier may serve its hosts; null if they may. */
    final @Nullable String hostProblem;

    /** The names of Secrets, by the hosts in {@code tls}. Either is empty where the entry has none. */
    private final Map<String, String> secrets = new HashMap<>();

    private Ingress(ApiObject object, KubernetesConfig.IngressConfig settings) {
        JsonNode json = object.json();
        JsonNode spec = json.path("spec");
        this.object = object;
        annotations = Annotations.of(json.at("/metadata/annotations"));
        String legacy =
                json.at("/metadata/annotations/kubernetes.io~1ingress.class").asText();
        hasLegacyClass = !legacy.isEmpty() && !spec.hasNonNull("ingressClassName");
        className = spec.path("ingressClassName").asText(legacy);
        isCanary = annotations.isTrue("canary");
        readPaths(spec);
        forbiddenHosts = pathsByHost.keySet().stream()
                .filter(host -> !settings.allows(host, object.key().namespace()))
                .toList();
        forbiddenHosts.forEach(pathsByHost::remove);
        usesRegex = annotations.mayBeOn("use-regex")
                || (annotations.mayBeOn("rewrite-target") && paths().anyMatch(this::differsFromTarget));
        isTooLarge = spec.has("outline") || pathsByHost.size() > MAX_PATHS || paths().count() > MAX_PATHS;
        String guard = annotations.hostGuard();
        hostProblem = isTooLarge && !isCanary
                ? tooLarge()
                : guard == null
                        ? null
                        : object + " has the annotation " + guard
                                + ", which guards the whole host and is not supported";
        claimedHosts = isCanary ? List.of() : List.copyOf(pathsByHost.keySet());
        ignoredHosts = isCanary
                ? List.of()
                : Stream.concat(
                                forbiddenHosts.stream(),
                                annotations.list("server-alias", "").stream()
                                        .map(alias -> alias.toLowerCase(Locale.ROOT))
                                        .filter(HOST.asMatchPredicate()))
                        .toList();
        List<String> excess = pathsByHost.keySet().stream().skip(MAX_PATHS).toList();
        excess.forEach(pathsByHost::remove);
        uncoveredHosts = excess.isEmpty() || isCanary
                ? Set.of()
                : excess.stream()
                        .flatMap(host -> DroppedIngresses.overlapping(host).stream())
                        .collect(Collectors.toSet());
        pathsByHost.replaceAll((host, paths) -> isTooLarge ? List.of(IngressPath.rest(host)) : List.copyOf(paths));
        for (JsonNode entry : spec.path("tls")) {
            String secret = entry.path("secretName").asText();
            entry.path("hosts").forEach(host -> secrets.putIfAbsent(host.asText(), secret));
            if (entry.path("hosts").isEmpty()) {
                secrets.putIfAbsent("", secret);
            }
        }
    }

    private void readPaths(JsonNode spec) {
        for (JsonNode rule : spec.path("rules")) {
            String host = rule.path("host").asText();
            List<IngressPath> paths = pathsByHost.computeIfAbsent(host, unused -> new ArrayList<>());
            rule.at("/http/paths").forEach(entry -> paths.add(IngressPath.of(host, entry)));
        }
        if (spec.has("defaultBackend")) {
            if (pathsByHost.isEmpty()) {
                pathsByHost.put("", new ArrayList<>());
            }
            pathsByHost.forEach((host, paths) ->
                    paths.add(IngressPath.of(host, IngressPath.Type.DEFAULT, "/", spec.path("defaultBackend"))));
        }
    }

    String tooLarge() {
        return object + " is too large (expected: at most " + MAX_PATHS
                + " paths and hosts, within its namespace's share of memory)";
    }

    HostClaim claim(String host) {
        return HostClaim.ofIngress(host, namespace());
    }

    HostClaim.Use use(String host) {
        List<IngressPath> paths = paths(host);
        // Only a change of the spec raises the generation, so the class must be there too.
        boolean isOriginal = object.generation() == 1 && !hasLegacyClass && !className.isEmpty();
        return new HostClaim.Use(
                claim(host),
                object,
                "",
                !paths.isEmpty() && paths.stream().allMatch(IngressPath::isSolver),
                isOriginal);
    }

    ObjectKey key() {
        return object.key();
    }

    String namespace() {
        return key().namespace();
    }

    Stream<IngressPath> paths() {
        return pathsByHost.values().stream().flatMap(List::stream);
    }

    List<IngressPath> paths(String host) {
        return pathsByHost.getOrDefault(host, List.of());
    }

    /** ingress-nginx ignores a rewrite-target that equals the path. */
    private boolean differsFromTarget(IngressPath path) {
        return path.type() != IngressPath.Type.DEFAULT && !path.text().equals(annotations.text("rewrite-target"));
    }

    /** The name of the Secret for the host of a rule: empty for the default certificate, and null without TLS. */
    @Nullable
    String secret(String host) {
        String wildcard = "*" + host.substring(Math.max(0, host.indexOf('.')));
        return host.isEmpty() ? null : secrets.getOrDefault(host, secrets.getOrDefault(wildcard, secrets.get("")));
    }
}
