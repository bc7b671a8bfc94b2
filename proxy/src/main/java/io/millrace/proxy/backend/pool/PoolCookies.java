package io.millrace.proxy.backend.pool;

import io.millrace.proxy.backend.session.Secrets;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * What the sticky cookies of pools depend on, beside each pool's own settings.
 *
 * @param fromFiles the secrets of the pools that have a file, by pool name
 * @param generated the secrets of all other pools
 * @param suffixed the pools that add a suffix to their cookie's name
 */
@NullMarked
public record PoolCookies(Map<String, Secrets> fromFiles, Secrets generated, Set<String> suffixed) {

    /** No file, no suffix and a new secret. */
    public static PoolCookies random() {
        return new PoolCookies(Map.of(), Secrets.random(), Set.of());
    }

    public PoolCookies withGenerated(Secrets next) {
        return new PoolCookies(fromFiles, next, suffixed);
    }

    Secrets secretsOf(String pool) {
        return fromFiles.getOrDefault(pool, generated);
    }

    boolean sameFor(String pool, PoolCookies other) {
        return secretsOf(pool).equals(other.secretsOf(pool))
                && suffixed.contains(pool) == other.suffixed.contains(pool);
    }
}
