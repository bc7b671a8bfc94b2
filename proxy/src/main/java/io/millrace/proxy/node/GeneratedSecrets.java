package io.millrace.proxy.node;

import io.millrace.proxy.backend.session.Secrets;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.CookieConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.control.store.VersionedJson;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The secrets of sticky cookies without a {@code secret-file}. They are stored while a pool uses them. A node adds one
 * of its own only if it needs one and has none, so nodes that come and go do not fill the cluster's ring.
 *
 * <p>Threading: any thread but a worker.
 */
@NullMarked
final class GeneratedSecrets {
    private static final String FILE = "cookie-secret.json";
    private static final int MAX_BYTES = 4096;

    /**
     * The names of the components are part of the file format.
     *
     * @param secret the one that signs. Releases up to 0.5.0 read and write nothing else
     */
    record StoredSecrets(String secret, @Nullable List<SecretRing.Entry> secrets) {
        private static final VersionedJson<StoredSecrets> FORMAT = new VersionedJson<>(1, StoredSecrets.class);
    }

    private final @Nullable StoredFiles files;
    private SecretRing stored;
    private SecretRing ring = SecretRing.EMPTY;

    /** Those of the ring. While that is empty, a spare one that has signed nothing. */
    private volatile Secrets keys = Secrets.random();

    private boolean used;
    private Runnable onGenerated = () -> {};

    /** Starts with the stored secrets and those of a predecessor. */
    GeneratedSecrets(@Nullable StateDirectory directory, SecretRing inherited) {
        files = directory == null ? null : directory.files("cookie secret", MAX_BYTES, StoredFiles.Option.SECRET);
        stored = Objects.requireNonNullElse(
                files == null ? null : files.load(FILE, GeneratedSecrets::parse), SecretRing.EMPTY);
        merge(stored.merge(inherited));
    }

    private static SecretRing parse(byte[] content) throws IOException {
        StoredSecrets file = StoredSecrets.FORMAT.read(content);
        List<SecretRing.Entry> all = file.secrets();
        return new SecretRing(all == null ? List.of(new SecretRing.Entry(0, file.secret())) : all);
    }

    /** The same object until the ring changes. */
    Secrets keys() {
        return keys;
    }

    synchronized SecretRing ring() {
        return ring;
    }

    /** Sets what runs when this node has added a secret of its own. It must not block. */
    synchronized void onGenerated(Runnable listener) {
        onGenerated = listener;
    }

    /** The secrets for a configuration that is about to become active. */
    synchronized Secrets keysFor(Config config) {
        used = areUsedBy(config);
        if (used && ring.secrets().isEmpty()) {
            merge(SecretRing.of(WallClock.source().millis(), keys.first()));
            onGenerated.run();
        }
        store();
        return keys;
    }

    /** Returns whether some pool now has outdated secrets. */
    synchronized boolean merge(SecretRing other) {
        SecretRing merged = ring.merge(other);
        if (merged.equals(ring)) {
            return false;
        }
        ring = merged;
        store();
        keys = merged.keys();
        return used;
    }

    /** Writes on this thread, so that no client gets a cookie that a crash would make invalid. */
    private void store() {
        if (files != null && used && !ring.equals(stored)) {
            stored = ring;
            StoredSecrets content = new StoredSecrets(ring.secrets().get(0).secret(), ring.secrets());
            files.save(FILE, () -> StoredSecrets.FORMAT.write(content));
            files.flush();
        }
    }

    static boolean areUsedBy(Config config) {
        return config.node().cookieSecretFile() == null
                && config.pools().stream().anyMatch(GeneratedSecrets::areUsedBy);
    }

    private static boolean areUsedBy(PoolConfig pool) {
        CookieConfig cookie = pool.affinity() == null ? null : pool.affinity().cookie();
        return cookie != null && cookie.secretFile() == null;
    }
}
