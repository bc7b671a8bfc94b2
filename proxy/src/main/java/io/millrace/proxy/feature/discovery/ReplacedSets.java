package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.control.store.VersionedJson;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints that pools had under earlier settings, for a configuration that returns while its source is down.
 * They are also stored, as {@code discovery/POOL@IDENTITY.json}.
 *
 * <p>Threading: the thread that applies a configuration. Limits: in memory, twice the sets and endpoints of a node.
 */
@NullMarked
final class ReplacedSets {
    static final Duration MAX_AGE = Duration.ofDays(1);

    private static final VersionedJson<ReplacedSet> FORMAT = new VersionedJson<>(1, ReplacedSet.class);
    private static final int MAX_SETS = 1_000;
    private static final int MAX_ENDPOINTS = 2 * ConfigSpec.MAX_ENDPOINTS;

    /** The components' names are part of the file format and of an upgrade message. */
    record ReplacedSet(StoredSet set, long replacedMillis) {}

    /** Oldest first. */
    private final Map<String, ReplacedSet> byFile = new LinkedHashMap<>();

    private final @Nullable StoredFiles files;
    private final InstantSource clock;

    ReplacedSets(@Nullable StateDirectory directory, InstantSource clock) {
        this.files = directory == null ? null : SetFiles.filesIn(directory);
        this.clock = clock;
    }

    void add(StoredSet set) {
        put(new ReplacedSet(set, clock.millis()));
    }

    void put(ReplacedSet replaced) {
        String identity = replaced.set().identity();
        if (identity == null || isExpired(replaced)) {
            return;
        }
        String file = fileOf(replaced.set().pool(), identity);
        if (files != null && !replaced.equals(load(file))) {
            files.save(file, () -> FORMAT.write(replaced));
        }
        byFile.remove(file);
        byFile.put(file, replaced);
        while (byFile.size() > MAX_SETS
                || byFile.values().stream()
                                .mapToInt(each -> each.set().endpoints().size())
                                .sum()
                        > MAX_ENDPOINTS) {
            byFile.remove(byFile.keySet().iterator().next());
        }
    }

    /** Null unless the pool has recently had endpoints under these settings. */
    @Nullable
    StoredSet find(String pool, String identity) {
        String file = fileOf(pool, identity);
        ReplacedSet found = byFile.containsKey(file) ? byFile.get(file) : load(file);
        return found == null || isExpired(found) || found.set().endpoints().isEmpty() ? null : found.set();
    }

    Collection<ReplacedSet> all() {
        return byFile.values();
    }

    private boolean isExpired(ReplacedSet replaced) {
        return clock.millis() - replaced.replacedMillis() > MAX_AGE.toMillis();
    }

    private @Nullable ReplacedSet load(String file) {
        return files == null
                ? null
                : files.load(file, content -> {
                    ReplacedSet stored = FORMAT.read(content);
                    // Throws if an endpoint is damaged.
                    stored.set().instances();
                    return stored;
                });
    }

    private static String fileOf(String pool, String identity) {
        return "discovery/" + pool + "@" + identity + ".json";
    }
}
