package io.millrace.proxy.feature.discovery;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.value.SecretFileType;
import io.millrace.proxy.control.decision.StateDirectory;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last good set of each pool, as {@code discovery/POOL.json} in the state directory.
 *
 * <p>Threading: any thread. Files are written on {@code millrace-discovery-state}, so a slow disk delays no change.
 */
@NullMarked
final class SetFiles {
    private static final Logger LOG = LoggerFactory.getLogger(SetFiles.class);
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();
    private static final int MAX_KIBIBYTES = 8192;

    /**
     * After a write, the next one waits this long for each endpoint written, so a large set that churns is not written
     * all the time.
     */
    private static final long PAUSE_NANOS_PER_ENDPOINT = TimeUnit.MILLISECONDS.toNanos(1);

    /** The file of a removed pool stays this long, for a rollback. */
    private static final Duration KEEP_UNUSED = Duration.ofDays(7);

    private final StateDirectory state;
    private final Path directory;
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-discovery-state");
    private final AtomicBoolean queued = new AtomicBoolean();
    private final Map<DiscoveredSet, List<Instance>> written = new HashMap<>();
    private volatile Collection<DiscoveredSet> wanted = List.of();
    private volatile long dueNanos = NanoClock.now();
    private volatile @Nullable String problem;

    SetFiles(StateDirectory state) {
        this.state = state;
        this.directory = state.path().resolve("discovery");
    }

    /** Empty if nothing usable is stored for this pool and source. */
    List<Instance> read(String pool, String source) {
        Path file = directory.resolve(pool + ".json");
        if (Files.notExists(file)) {
            return List.of();
        }
        try {
            JsonNode all = MAPPER.readTree(SecretFileType.bytes(file, MAX_KIBIBYTES));
            if (all.path("version").asInt() != StoredSet.VERSION) {
                throw new IOException(
                        "format version " + all.path("version").asInt() + " (expected: " + StoredSet.VERSION + ")");
            }
            StoredSet stored = MAPPER.treeToValue(all, StoredSet.class);
            return source.equals(stored.source()) ? stored.instances() : List.of();
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn(
                    "discovery of pool {}: cannot use {}: {}",
                    pool,
                    file,
                    e instanceof JacksonException ? "not the expected JSON" : e.getMessage());
            return List.of();
        }
    }

    /** Has the sets that have changed written soon. A write that fails is repeated after the next call. */
    void save(Collection<DiscoveredSet> sets) {
        wanted = sets;
        if (queued.compareAndSet(false, true)) {
            var unused = thread.schedule(this::write, dueNanos - NanoClock.now(), TimeUnit.NANOSECONDS);
        }
    }

    @SuppressWarnings("ReferenceEquality") // A set gets a new list with each change.
    private void write() {
        queued.set(false);
        Collection<DiscoveredSet> sets = wanted;
        written.keySet().retainAll(new HashSet<>(sets));
        if (!state.owned()) {
            return;
        }
        String failure = null;
        long count = 0;
        for (DiscoveredSet set : sets) {
            List<Instance> endpoints = set.endpoints();
            try {
                if (set.fromSource() && endpoints != written.get(set)) {
                    count += endpoints.size();
                    Path file = Files.createDirectories(directory).resolve(set.pool() + ".json");
                    StateDirectory.writeAtomically(
                            file, Path.of(file + ".tmp"), MAPPER.writeValueAsBytes(StoredSet.of(set)));
                    written.put(set, endpoints);
                }
            } catch (IOException e) {
                failure = "cannot write to " + directory + ": " + StateDirectory.describe(e);
            }
        }
        dueNanos = NanoClock.now() + count * PAUSE_NANOS_PER_ENDPOINT;
        if (failure != null && !failure.equals(problem)) {
            LOG.error("discovery: {}", failure);
        }
        problem = failure;
    }

    /** Deletes the old files of other pools than these. */
    void prune(Set<String> pools) {
        thread.execute(() -> {
            Instant oldest = WallClock.source().instant().minus(KEEP_UNUSED);
            try (Stream<Path> all = Files.list(directory)) {
                for (Path file : all.toList()) {
                    boolean used = pools.contains(file.getFileName().toString().replaceFirst("\\.json$", ""));
                    if (!used
                            && state.owned()
                            && Files.getLastModifiedTime(file).toInstant().isBefore(oldest)) {
                        Files.delete(file);
                    }
                }
            } catch (IOException | UncheckedIOException e) {
                LOG.debug("discovery: cannot delete old files in {}: {}", directory, e.toString());
            }
        });
    }

    /** Why the files are out of date; null if they are not. */
    @Nullable
    String problem() {
        return problem;
    }

    /** Writes what is left. */
    void close() {
        thread.execute(this::write);
        OnDemandThread.finish(thread);
    }
}
