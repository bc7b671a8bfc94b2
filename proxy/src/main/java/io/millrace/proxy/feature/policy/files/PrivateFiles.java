package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.schema.PrivatePaths;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.feature.policy.files.DocumentRoot.Entry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The node's own files, which every route treats as missing. Those of earlier configurations stay among them: a key
 * that a reload has replaced is still valid, and a changed state directory is in use until the next start.
 *
 * <p>Threading: any thread but a worker. Limits: {@value #MAX_FORMER} paths that are no longer configured; the oldest
 * is forgotten.
 */
@NullMarked
final class PrivateFiles implements FeaturePart {

    static final int MAX_FORMER = 10_000;

    private static final long MIN_INDEX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** An index of thousands of files is used for this many times as long as it took to build. */
    private static final int INDEX_AGE_FACTOR = 50;

    /** The process log is a file if the shell has redirected it. */
    private static final List<Path> STANDARD_STREAMS = List.of(Path.of("/dev/stdout"), Path.of("/dev/stderr"));

    /** The oldest path comes first. Each reload has a new version. */
    private record Names(
            long version,
            List<Path> paths,
            List<IncludePattern> patterns,
            @Nullable PrivatePaths source) {
        Names withVersion(long next) {
            return new Names(next, paths, patterns, source);
        }
    }

    private record Indexed(long version, PrivateIndex index, long expiresNanos) {}

    private final LongSupplier clock;
    private final List<Path> permanent;
    private final ReentrantLock indexing = new ReentrantLock();
    private volatile Names names = new Names(0, List.of(), List.of(), null);

    /** Null until the first lookup, so a node that serves no files never looks at the disk. */
    private volatile @Nullable Indexed indexed;

    private volatile boolean hidesSources;

    /** @param permanent paths that no configuration needs to name, such as a default state directory */
    PrivateFiles(LongSupplier clock, List<Path> permanent) {
        this.permanent = permanent;
        this.clock = clock;
    }

    /** Does not wait for the commit, which comes after the new routes have begun to serve. */
    @Override
    public Prepared<Void> prepare(Config next) {
        Names before = names;
        boolean hidSources = hidesSources;
        boolean runsScripts =
                next.pools().stream().anyMatch(pool -> pool.upstream().protocol() == UpstreamProtocol.FASTCGI);
        hidesSources = hidSources || runsScripts;
        add(Objects.requireNonNull(next.find(PrivatePaths.class)));
        return new Prepared<>(null, () -> hidesSources = runsScripts, () -> {
            hidesSources = hidSources;
            names = before.withVersion(names.version() + 1);
        });
    }

    /** Whether the configuration has a {@code fastcgi} route. Any root may lead to its scripts, by a link or a mount. */
    boolean hidesSources() {
        return hidesSources;
    }

    /** Rises with each reload. */
    long version() {
        return names.version();
    }

    void add(PrivatePaths configured) {
        if (configured.equals(names.source())) {
            names = names.withVersion(names.version() + 1);
            return;
        }
        Set<Path> current = new LinkedHashSet<>(configured.paths());
        current.addAll(STANDARD_STREAMS);
        List<Path> former =
                names.paths().stream().filter(path -> !current.contains(path)).toList();
        List<Path> all = new ArrayList<>(former.subList(Math.max(0, former.size() - MAX_FORMER), former.size()));
        all.addAll(current);
        names = new Names(
                names.version() + 1,
                all,
                configured.patterns().stream()
                        .flatMap(pattern -> IncludePattern.of(configured.base(), pattern).stream())
                        .toList(),
                configured);
    }

    boolean hides(Entry entry) {
        return index().hides(entry);
    }

    private PrivateIndex index() {
        Indexed known = indexed;
        if (known == null || known.version() != names.version()) {
            indexing.lock();
        } else if (!isExpired(known) || !indexing.tryLock()) {
            return known.index();
        }
        try {
            known = indexed;
            Names wanted = names;
            if (known == null || known.version() != wanted.version() || isExpired(known)) {
                long startNanos = clock.getAsLong();
                PrivateIndex index = new PrivateIndex(
                        Stream.concat(permanent.stream(), wanted.paths().stream())
                                .toList(),
                        wanted.patterns());
                long ageNanos = Math.max(MIN_INDEX_AGE_NANOS, (clock.getAsLong() - startNanos) * INDEX_AGE_FACTOR);
                known = new Indexed(wanted.version(), index, startNanos + ageNanos);
                indexed = known;
            }
            return known.index();
        } finally {
            indexing.unlock();
        }
    }

    private boolean isExpired(Indexed known) {
        return clock.getAsLong() - known.expiresNanos() >= 0;
    }
}
