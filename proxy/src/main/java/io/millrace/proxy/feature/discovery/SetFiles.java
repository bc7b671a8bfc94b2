package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.control.store.VersionedJson;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The last good set of each pool, as {@code discovery/POOL.json} in the state directory. Threading: any thread. */
@NullMarked
final class SetFiles {
    private static final VersionedJson<StoredSet> FORMAT = new VersionedJson<>(StoredSet.VERSION, StoredSet.class);
    private static final int MAX_BYTES = 8 << 20;

    /**
     * After a write, the next one waits this long for each endpoint written, so a large set that churns is not written
     * all the time.
     */
    private static final long PAUSE_NANOS_PER_ENDPOINT = TimeUnit.MILLISECONDS.toNanos(1);

    /** The file of a removed pool stays this long, for a rollback. */
    private static final Duration KEEP_UNUSED = Duration.ofDays(7);

    private final StoredFiles store;
    private final Map<DiscoveredSet, List<Instance>> written = new HashMap<>();
    private Collection<DiscoveredSet> wanted = List.of();
    private long dueNanos = NanoClock.now();

    SetFiles(StateDirectory state) {
        this.store = filesIn(state);
    }

    static StoredFiles filesIn(StateDirectory state) {
        return state.files("discovery", MAX_BYTES, StoredFiles.Option.OWN_PROBLEM);
    }

    private static String fileOf(String pool) {
        return "discovery/" + pool + ".json";
    }

    /** Null if nothing usable is stored for this pool. */
    @Nullable
    StoredSet read(String pool) {
        return store.load(fileOf(pool), content -> {
            StoredSet stored = FORMAT.read(content);
            // Throws if an endpoint is damaged.
            stored.instances();
            return new StoredSet(stored.version(), pool, stored.source(), stored.identity(), stored.endpoints());
        });
    }

    /** Saves an inherited or restored set, since the source may be down until the next restart. */
    void saveInitial(StoredSet set) {
        store.save(fileOf(set.pool()), () -> FORMAT.write(set));
    }

    /** Saves the sets that have changed. During a pause, that is left to a later call. */
    synchronized void save(Collection<DiscoveredSet> sets) {
        wanted = sets;
        if (NanoClock.now() - dueNanos >= 0) {
            saveNow();
        }
    }

    @SuppressWarnings("ReferenceEquality") // A set gets a new list with each change.
    synchronized void saveNow() {
        written.keySet().retainAll(new HashSet<>(wanted));
        dueNanos = NanoClock.now();
        for (DiscoveredSet set : wanted) {
            List<Instance> endpoints = set.endpoints();
            if (set.fromSource() && endpoints != written.put(set, endpoints)) {
                dueNanos += endpoints.size() * PAUSE_NANOS_PER_ENDPOINT;
                store.save(fileOf(set.pool()), () -> FORMAT.write(StoredSet.of(set)));
            }
        }
    }

    /** Deletes the old files of other pools than these. */
    void prune(Set<String> pools) {
        Set<String> used = pools.stream().map(SetFiles::fileOf).collect(Collectors.toSet());
        Instant oldest = WallClock.source().instant().minus(KEEP_UNUSED);
        store.prune("discovery", file -> !used.contains(file), oldest);
    }

    /** Why the files are out of date; null if they are not. */
    @Nullable
    String problem() {
        return store.writeProblem();
    }
}
