package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** One version of an Ingress, by itself. It is compared by identity, which keeps the steps that hold it cheap. Immutable. */
@NullMarked
final class Ingress {

    record Read(ApiObject object, HostAliases.Added aliases) implements Inputs.Query<Ingress> {
        @Override
        public Ingress compute(Inputs inputs) {
            return new Ingress(object, aliases, inputs.settings().ingress());
        }
    }

    /** Also the limit for its hosts. */
    static final int MAX_PATHS = 1000;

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

    /** The forbidden hosts and the aliases that it has not got, on which its guards are missing. */
    final List<String> ignoredHosts;

    /** Why no Ingress of its tier may serve its hosts; null if they may. */
    final @Nullable String hostProblem;

    /** Null if it asks for no client certificates. */
    final @Nullable ClientAuth clientAuth;

    /** The hosts on which it asks for client certificates, even if its annotations are not valid. */
    final List<String> clientAuthHosts;

    final TlsSecrets secrets;
    final HostAliases.Added aliases;

    private Ingress(ApiObject object, HostAliases.Added aliases, KubernetesConfig.IngressConfig settings) {
        JsonNode json = object.json();
        JsonNode spec = json.path("spec");
        this.object = object;
        this.aliases = aliases;
        annotations = Annotations.of(json.at("/metadata/annotations"));
        String legacy =
                json.at("/metadata/annotations/kubernetes.io~1ingress.class").asString("");
        hasLegacyClass = !legacy.isEmpty() && !spec.hasNonNull("ingressClassName");
        className = spec.path("ingressClassName").asString(legacy);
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
        String problem = guard == null
                ? null
                : object + " has the annotation " + guard + ", which guards the whole host and is not supported";
        ClientAuth auth = null;
        boolean asks = true;
        try {
            auth = ClientAuth.of(annotations, object.key());
            asks = auth != null || ClientAuth.SECRET.equals(guard);
        } catch (InvalidException e) {
            problem = "in " + object + ", " + e.getMessage();
        }
        if (auth != null && pathsByHost.containsKey("")) {
            problem = object + " asks for client certificates, which needs a host in each rule";
        }
        clientAuth = auth;
        hostProblem = isTooLarge && (!isCanary || auth != null) ? tooLarge() : problem;
        claimedHosts = isCanary
                ? List.of()
                : Stream.concat(pathsByHost.keySet().stream(), aliases.origins().keySet().stream())
                        .distinct()
                        .toList();
        clientAuthHosts = asks
                ? Stream.concat(pathsByHost.keySet().stream(), aliases.origins().keySet().stream())
                        .filter(host -> redirectTarget(host) == null)
                        .toList()
                : List.of();
        ignoredHosts = isCanary
                ? List.of()
                : Stream.concat(
                                forbiddenHosts.stream(),
                                HostAliases.names(annotations).stream()
                                        .filter(alias -> !aliases.origins().containsKey(alias)))
                        .toList();
        List<String> excess = pathsByHost.keySet().stream().skip(MAX_PATHS).toList();
        excess.forEach(pathsByHost::remove);
        uncoveredHosts = excess.isEmpty() || hostProblem == null
                ? Set.of()
                : excess.stream()
                        .flatMap(host -> DroppedIngresses.overlapping(host).stream())
                        .collect(Collectors.toSet());
        pathsByHost.replaceAll((host, paths) -> isTooLarge ? List.of(IngressPath.rest(host)) : List.copyOf(paths));
        aliases.origins().forEach(this::addAlias);
        secrets = new TlsSecrets(spec.path("tls"));
    }

    private void addAlias(String alias, HostAliases.Origin origin) {
        Stream<IngressPath> added = origin.redirects()
                ? Stream.of(IngressPath.rest(alias))
                : paths(origin.host()).stream().map(path -> path.withHost(alias));
        pathsByHost.put(alias, Stream.concat(paths(alias).stream(), added).toList());
    }

    private void readPaths(JsonNode spec) {
        for (JsonNode rule : spec.path("rules")) {
            String host = rule.path("host").asString("");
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
        // Only a change of the spec raises the generation, so the class and the host must be there too.
        boolean isOriginal = object.generation() == 1
                && !hasLegacyClass
                && !className.isEmpty()
                && !aliases.origins().containsKey(host);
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

    /** Null unless it has this host only for from-to-www-redirect. */
    @Nullable
    String redirectTarget(String host) {
        HostAliases.Origin origin = aliases.origins().get(host);
        return origin != null && origin.redirects() ? origin.host() : null;
    }
}
