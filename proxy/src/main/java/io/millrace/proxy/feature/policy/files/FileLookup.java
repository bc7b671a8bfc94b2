package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.feature.policy.files.DocumentRoot.Entry;
import io.millrace.proxy.feature.policy.files.LookupResult.Outcome;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.ContentCoding;
import io.millrace.proxy.traffic.route.OwnPath;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds and opens the file for a path below the roots of one route. Threading: immutable; runs on a file thread. */
@NullMarked
final class FileLookup {

    private static final Logger LOG = LoggerFactory.getLogger(FileLookup.class);

    /** For a file that changes while it is opened or read. */
    private static final int MAX_ATTEMPTS = 4;

    private static final List<ContentCoding> CODINGS =
            List.of(ContentCoding.ZSTD, ContentCoding.BROTLI, ContentCoding.GZIP);

    interface Search {
        LookupResult run() throws IOException;
    }

    private record Found(Entry entry, String suffix) {}

    private final StaticConfig config;
    private final List<FilePath> index;
    private final @Nullable FilePath fallback;
    private final List<OwnPath> fallbackPaths;
    private final @Nullable FilePath prefix;
    private final FileThreads threads;
    private final PrivateFiles hidden;
    private final boolean ofScripts;

    /** @param ofScripts whether it is a {@code fastcgi} route, whose requests may outlast their configuration */
    FileLookup(
            StaticConfig config,
            List<OwnPath> fallbackPaths,
            FileThreads threads,
            PrivateFiles hidden,
            boolean ofScripts) {
        this.config = config;
        this.index = config.index().stream().map(name -> checked("/" + name)).toList();
        this.fallback = config.fallback() == null ? null : checked(config.fallback());
        this.fallbackPaths = fallbackPaths;
        this.prefix = config.stripPrefix() == null ? null : checked(config.stripPrefix());
        this.threads = threads;
        this.hidden = hidden;
        this.ofScripts = ofScripts;
    }

    private static FilePath checked(String configured) {
        return Objects.requireNonNull(FilePath.parse(configured), configured);
    }

    /**
     * Ownership: the caller must release the result.
     *
     * @param path null if the request names nothing that may be served
     * @param redirects whether a directory leads to a redirect, as opposed to its index
     * @param largeBytes how much to read into memory of files that are not small
     */
    LookupResult find(@Nullable FilePath path, boolean redirects, long largeBytes, Worker worker) {
        return resultOf(() -> tryFind(path, redirects, largeBytes, worker));
    }

    /** Runs a search, and turns its failure into a result. */
    LookupResult resultOf(Search search) {
        for (int attempt = 1; ; attempt++) {
            try {
                return search.run();
            } catch (AccessDeniedException denied) {
                return new LookupResult(Outcome.FORBIDDEN);
            } catch (IOException failed) {
                boolean changed = failed instanceof NoSuchFileException || failed instanceof OpenFile.ChangedException;
                if (!changed || attempt == MAX_ATTEMPTS) {
                    LOG.debug("static: a file in {} cannot be read: {}", config.roots(), failed.toString());
                    return new LookupResult(Outcome.UNREADABLE);
                }
            } catch (OutOfMemoryError noBuffer) {
                return new LookupResult(Outcome.OVERLOADED);
            } catch (RuntimeException fault) {
                LOG.error("static: internal error", fault);
                return new LookupResult(Outcome.UNREADABLE);
            }
        }
    }

    private LookupResult tryFind(@Nullable FilePath path, boolean redirects, long largeBytes, Worker worker)
            throws IOException {
        List<DocumentRoot> roots = resolve(config.roots());
        FilePath below = path == null || prefix == null ? path : path.below(prefix);
        Found found = below == null ? null : first(roots, below);
        if (found != null && !found.entry().attributes().isDirectory()) {
            return open(found.entry(), List.of(new OwnPath(OwnPath.Kind.SUFFIX, found.suffix())), largeBytes, worker);
        }
        Entry file = null;
        if (found != null) {
            file = firstFile(roots, found.entry().relative(), index);
            // A directory without an index must not take its path away from the pool.
            if (redirects && (file != null || config.elsePool() == null)) {
                return new LookupResult(Outcome.DIRECTORY);
            }
        }
        if (file != null) {
            return open(file, List.of(new OwnPath(OwnPath.Kind.INDEX, "/" + file.name())), largeBytes, worker);
        }
        if (fallback != null) {
            file = firstFile(
                    config.fallbackRoot() == null ? roots : resolve(List.of(config.fallbackRoot())),
                    Path.of(""),
                    List.of(fallback));
        }
        return file == null ? new LookupResult(Outcome.MISSING) : open(file, fallbackPaths, largeBytes, worker);
    }

    /**
     * The paths whose guards apply to a file, apart from the requested one. A compressed copy has those of its original
     * even without {@code precompressed}, since only the guarded route may have that key.
     */
    private static List<OwnPath> guardedPaths(Entry file, List<OwnPath> ownPaths) throws IOException {
        List<OwnPath> paths = new ArrayList<>(ownPaths);
        paths.removeIf(path -> path.text().isEmpty());
        String name = OwnPath.original(file.name());
        if (!name.equals(file.name())) {
            Entry original = file.root().find(FilePath.sibling(file.relative(), name), name);
            if (original != null && original.attributes().isRegularFile()) {
                ownPaths.forEach(path -> paths.add(path.toOriginal()));
            }
        }
        return List.copyOf(paths);
    }

    private List<DocumentRoot> resolve(List<Path> directories) throws IOException {
        List<DocumentRoot> roots = new ArrayList<>();
        for (Path configured : directories) {
            DocumentRoot root = DocumentRoot.resolve(configured, config.followLinks(), hidden);
            if (root != null) {
                roots.add(ofScripts ? root.withoutSources() : root);
            }
        }
        return roots;
    }

    private @Nullable Found first(List<DocumentRoot> roots, FilePath path) throws IOException {
        for (DocumentRoot root : roots) {
            Entry plain = root.find(path.relative(), path.name());
            for (String suffix : config.suffixes()) {
                FilePath name = path.plus(suffix);
                if (name == null) {
                    continue;
                }
                Entry found = name.equals(path) ? plain : root.find(name.relative(), name.name());
                if (found != null
                        && (suffix.equals("/")
                                ? found.attributes().isDirectory()
                                : found.attributes().isRegularFile() && !name.trailingSlash())) {
                    return new Found(found, suffix);
                }
            }
        }
        return null;
    }

    private static @Nullable Entry firstFile(List<DocumentRoot> roots, Path directory, List<FilePath> names)
            throws IOException {
        for (DocumentRoot root : roots) {
            for (FilePath name : names) {
                Entry found = root.find(directory.resolve(name.relative()), name.name());
                if (found != null && found.attributes().isRegularFile()) {
                    return found;
                }
            }
        }
        return null;
    }

    private LookupResult open(Entry original, List<OwnPath> ownPaths, long largeBytes, Worker worker)
            throws IOException {
        LookupResult result = new LookupResult(Outcome.FILE);
        boolean complete = false;
        try {
            complete = tryAdd(result, original, guardedPaths(original, ownPaths), null, largeBytes, worker);
            for (ContentCoding coding : config.precompressed() ? CODINGS : List.<ContentCoding>of()) {
                complete = complete && tryAddCompressed(result, original, ownPaths, coding, largeBytes, worker);
            }
            return complete ? result : new LookupResult(Outcome.OVERLOADED);
        } finally {
            if (!complete) {
                result.release();
            }
        }
    }

    private boolean tryAddCompressed(
            LookupResult result,
            Entry original,
            List<OwnPath> ownPaths,
            ContentCoding coding,
            long largeBytes,
            Worker worker)
            throws IOException {
        String suffix = switch (coding) {
            case ZSTD -> ".zst";
            case BROTLI -> ".br";
            case GZIP -> ".gz";
        };
        try {
            Path relative = FilePath.sibling(original.relative(), original.name() + suffix);
            Entry file = original.root().find(relative, original.name());
            List<OwnPath> paths =
                    ownPaths.stream().map(path -> path.toCopy(suffix)).toList();
            return file == null
                    || file.attributes().isDirectory()
                    || tryAdd(result, file, paths, coding, largeBytes, worker);
        } catch (AccessDeniedException denied) {
            // The original can still be served.
            return true;
        }
    }

    /** Returns false if too many files are open. */
    private boolean tryAdd(
            LookupResult result,
            Entry entry,
            List<OwnPath> ownPaths,
            @Nullable ContentCoding coding,
            long largeBytes,
            Worker worker)
            throws IOException {
        long size = entry.attributes().size();
        boolean small = size <= FileVariant.SMALL_BYTES;
        OpenFile file = small ? OpenFile.forOneRead(entry) : OpenFile.forDownloads(entry, threads);
        if (file == null) {
            return false;
        }
        boolean kept = false;
        try {
            if (!small) {
                file.allowGrowth();
            }
            boolean inMemory = small || result.largeBytes() + size <= largeBytes;
            // After a rename since the lookup, the open file would be another one.
            ByteBuf content = inMemory ? file.read(0, (int) size, true, worker.allocator()) : null;
            if (!inMemory && file.isWritten(true)) {
                // A rewrite shows at the start. Each download verifies its own range.
                file.requireAppended(0, 1, null);
            }
            FileSnapshot snapshot = content != null && size >= FileBody.MIN_SENDFILE_BYTES
                    ? threads.snapshots().acquire(entry.realPath(), content)
                    : null;
            result.add(
                    new FileVariant(entry, coding, config.precompressed(), content, snapshot, small ? null : file),
                    ownPaths);
            kept = !small;
            return true;
        } finally {
            if (!kept) {
                file.close();
            }
        }
    }
}
