package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.tls.ManagedNames;
import io.millrace.proxy.net.tls.hello.EcCurve;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One listener's certificates of {@code tls.acme}, each for one name. Threading: one writer at a time, and any reader.
 */
@NullMarked
final class ManagedContexts {
    private final Set<String> names;
    private final boolean yieldToFiles;
    private final Map<String, ServerContext> byName = new ConcurrentHashMap<>();

    ManagedContexts(ManagedNames managed) {
        this.names = managed.names();
        this.yieldToFiles = managed.ofRoutes();
    }

    void put(String name, @Nullable ServerContext context) {
        byName.compute(name, (unused, old) -> context);
    }

    boolean has(String name) {
        return byName.containsKey(name);
    }

    @Nullable
    ServerContext get(String name) {
        return byName.get(name);
    }

    Map<String, ServerContext> all() {
        return Map.copyOf(byName);
    }

    /**
     * The certificate for a name, from here or the files, whatever its dates. For the hosts of routes, a file wins.
     * Otherwise an exact name wins over a wildcard, and then a managed certificate if the client supports its key.
     */
    @Nullable
    ServerContext named(String name, Set<EcCurve> ecdsa, ServerMaterial files) {
        ServerContext ofFile = files.choice().namedOrNull(name, ecdsa);
        if (byName.isEmpty() || (yieldToFiles && ofFile != null)) {
            return ofFile;
        }
        ServerContext own = byName.get(name);
        if (own == null && !files.choice().has(name)) {
            own = byName.get(wildcardOf(name));
        }
        return own != null && (ofFile == null || ecdsa.contains(own.identity().curveOrNull())) ? own : ofFile;
    }

    /**
     * The default of a listener without files. A name that still waits for its certificate gets none of another name.
     */
    @Nullable
    ServerContext fallback(@Nullable String name) {
        if (name != null && (names.contains(name) || names.contains(wildcardOf(name)))) {
            return null;
        }
        return names.stream()
                .map(byName::get)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    static String wildcardOf(String name) {
        int dot = name.indexOf('.');
        return dot > 0 ? "*" + name.substring(dot) : name;
    }
}
