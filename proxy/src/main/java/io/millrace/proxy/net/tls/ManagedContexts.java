package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.Identity;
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
    private final Map<String, ServerContext> byName = new ConcurrentHashMap<>();

    ManagedContexts(Set<String> names) {
        this.names = names;
    }

    void put(String name, @Nullable ServerContext context) {
        byName.compute(name, (unused, old) -> context);
    }

    boolean has(String name) {
        return byName.containsKey(name);
    }

    Map<String, ServerContext> all() {
        return Map.copyOf(byName);
    }

    /**
     * The certificate for a name, from here or from the files. An exact name wins over a wildcard. Otherwise a managed
     * certificate wins, unless it has expired or the client does not support its key.
     */
    @Nullable
    ServerContext named(String name, Set<EcCurve> ecdsa, ServerMaterial files) {
        ServerContext ofFile = files.choice().namedOrNull(name, ecdsa);
        if (byName.isEmpty()) {
            return ofFile;
        }
        ServerContext own = byName.get(name);
        if (own == null && !files.choice().has(name)) {
            own = byName.get(wildcardOf(name));
        }
        return own != null && (ofFile == null || suits(own.identity(), ecdsa)) ? own : ofFile;
    }

    private static boolean suits(Identity identity, Set<EcCurve> ecdsa) {
        return ecdsa.contains(identity.curveOrNull())
                && identity.leaf()
                        .getNotAfter()
                        .toInstant()
                        .isAfter(WallClock.source().instant());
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
