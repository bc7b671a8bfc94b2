package io.millrace.proxy.feature.policy.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.millrace.proxy.feature.policy.files.DocumentRoot.Entry;
import io.millrace.proxy.feature.policy.files.LookupResult.Outcome;
import io.millrace.proxy.traffic.route.OwnPath;
import io.millrace.proxy.traffic.route.OwnPath.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One search for what a path of a {@code fastcgi} route leads to: the script that it names, a directory's index, a
 * file, or the front controller.
 *
 * <p>Threading: a file thread, or any if the route has no root.
 */
@NullMarked
final class ScriptLookup {

    /** PHP runs /a.jpg for a missing /a.jpg/x.php. Without the files, only a directory's name can show that. */
    private static final Pattern FILE_AS_DIRECTORY = Pattern.compile("[^/]\\.[^/.]*?[A-Za-z][^/.]*+/");

    private static final int MAX_LISTED_NAMES = 512;

    private static final Pattern UNSAFE_PATH_INFO = Pattern.compile("[\\x00-\\x1f\\x7f]|[/\\\\]\\.\\.?(?:[/\\\\]|$)");

    private final FastCgiConfig config;
    private final ScriptIndex index;
    private final @Nullable DocumentRoot root;
    private final Function<String, List<String>> pathsBefore;
    private final boolean mounted;

    /**
     * Resolves the root, once, so that the search sees one release of a deployment.
     *
     * @param pathsBefore gives the request paths that the route rewrites into a path
     * @param mounted whether that rewrite replaces a prefix
     */
    ScriptLookup(FastCgiConfig config, PrivateFiles hidden, Function<String, List<String>> pathsBefore, boolean mounted)
            throws IOException {
        this.config = config;
        this.index = config.index();
        this.root = config.root() == null ? null : DocumentRoot.resolve(config.root(), config.followLinks(), hidden);
        this.pathsBefore = pathsBefore;
        this.mounted = mounted;
    }

    /**
     * Ownership: the caller must release the result.
     *
     * @param requested the percent-encoded path as the route sees it
     * @param path the same as a file; null if none may have it
     * @param redirects whether a directory leads to a redirect, as opposed to its index
     * @param files looks for a file that is no script
     */
    LookupResult find(String requested, @Nullable FilePath path, boolean redirects, Supplier<LookupResult> files)
            throws IOException {
        if (root == null && config.root() != null) {
            return new LookupResult(Outcome.MISSING);
        }
        Script script = named(requested);
        if (script != null) {
            return new LookupResult(script);
        }
        // A path that names a script is no file, even if a directory has that name.
        boolean namesScript = OwnPath.scriptEnd(requested) >= 0;
        Entry entry = root == null || path == null || namesScript ? null : root.find(path.relative(), path.name());
        boolean directory = root == null
                ? index.front() == null && path != null && path.trailingSlash()
                : entry != null && entry.attributes().isDirectory();
        script = directory ? ofDirectory(requested.replaceFirst("/$", "")) : null;
        if (script != null) {
            return redirects ? new LookupResult(Outcome.DIRECTORY) : new LookupResult(script);
        }
        LookupResult file = entry == null ? new LookupResult(Outcome.MISSING) : files.get();
        script = file.outcome() == Outcome.MISSING ? frontController(requested) : null;
        return script == null ? file : new LookupResult(script);
    }

    /** For {@link ScriptShortcuts}: the script that a prefix names, or the front controller with a directory's listing. */
    LookupResult findForPrefix(String prefix) throws IOException {
        FilePath path = FilePath.parse(prefix);
        if (root == null || path == null) {
            return new LookupResult(Outcome.MISSING);
        }
        if (OwnPath.scriptEnd(prefix) >= 0) {
            Script script = named(prefix);
            return script == null ? new LookupResult(Outcome.MISSING) : new LookupResult(script);
        }
        Entry directory = root.find(path.relative(), path.name());
        Script front = frontController("/");
        if (directory == null || !directory.attributes().isDirectory() || front == null) {
            return new LookupResult(Outcome.MISSING);
        }
        try (Stream<Path> entries = Files.list(directory.realPath())) {
            List<String> names = entries.limit(MAX_LISTED_NAMES + 1)
                    .map(entry -> ScriptShortcuts.folded(entry.getFileName().toString()))
                    .toList();
            return new LookupResult(front, names.size() > MAX_LISTED_NAMES ? null : Set.copyOf(names));
        } catch (UncheckedIOException unreadable) {
            throw unreadable.getCause();
        }
    }

    /** The first segment that ends with .php is the script, and the rest is PATH_INFO. */
    private @Nullable Script named(String requested) throws IOException {
        int end = OwnPath.scriptEnd(requested);
        String pathInfo = end < 0 ? null : pathInfo(requested.substring(end));
        if (pathInfo == null || !mayRun(requested.substring(0, end))) {
            return null;
        }
        String path = requested.substring(0, end);
        List<OwnPath> ownPaths = List.of();
        if (!pathInfo.isEmpty()) {
            // Frameworks serve /index.php/admin as /admin.
            ownPaths = isFront(path)
                    ? List.of(new OwnPath(Kind.SCRIPT, ""), new OwnPath(Kind.PATH_INFO, ""))
                    : List.of(new OwnPath(Kind.SCRIPT, ""));
        }
        return script(path, pathInfo, false, ownPaths);
    }

    /** Null for a text that a script could take for another path. */
    static @Nullable String pathInfo(String encoded) {
        String decoded = FilePath.decode(encoded);
        return decoded == null || UNSAFE_PATH_INFO.matcher(decoded).find() ? null : decoded;
    }

    /** Null also if a file of the index comes first. */
    private @Nullable Script ofDirectory(String directory) throws IOException {
        for (String name : index.names()) {
            String path = directory + "/" + name;
            if (!name.endsWith(SourceFiles.SCRIPT_ENDING)) {
                if (root != null && file(root, path) != null) {
                    return null;
                }
            } else if (mayRun(path)) {
                // A fixed 404 hides only the name of the front controller, but keeps any other script from running.
                OwnPath own = new OwnPath(isFront(path) ? Kind.INDEX : Kind.SUFFIX, "/" + name);
                return script(path, "", false, List.of(own));
            }
        }
        return null;
    }

    private @Nullable Script frontController(String requested) throws IOException {
        String front = index.front();
        if (front == null || (root != null && !mayRun(front))) {
            return null;
        }
        // Frameworks serve /x/index.php/admin and /index.phpadmin as /admin too.
        String decoded = FilePath.decode(requested);
        if (front.endsWith(SourceFiles.SCRIPT_ENDING)
                && (decoded == null
                        || decoded.startsWith(front)
                        || decoded.contains(front.substring(front.lastIndexOf('/')) + "/"))) {
            return null;
        }
        List<OwnPath> ownPaths = pathsBefore.apply(front).stream()
                .map(path -> new OwnPath(Kind.FALLBACK, path))
                .toList();
        return script(front, "", true, ownPaths);
    }

    private boolean isFront(String path) {
        return index.front() != null && index.front().equals(FilePath.decode(path));
    }

    /** Routes take //uploads/a.php for another path than /uploads/a.php, so it does not run. */
    private boolean mayRun(String path) throws IOException {
        if (path.contains("//") || FilePath.parse(path) == null || (index.exclusive() && !isFront(path))) {
            return false;
        }
        if (root == null) {
            return isFront(path)
                    || !FILE_AS_DIRECTORY
                            .matcher(requireNonNull(FilePath.decode(path)))
                            .find();
        }
        Entry file = file(root, path);
        return file != null && file.realPath().toString().endsWith(SourceFiles.SCRIPT_ENDING);
    }

    private static @Nullable Entry file(DocumentRoot root, String encoded) throws IOException {
        FilePath path = FilePath.parse(encoded);
        Entry entry = path == null ? null : root.findWithSources(path.relative(), path.name());
        return entry != null && entry.attributes().isRegularFile() ? entry : null;
    }

    private Script script(String path, String pathInfo, boolean fallback, List<OwnPath> ownPaths) {
        List<String> names = mounted ? pathsBefore.apply(path) : List.of();
        return new Script(
                serverRoot(),
                requireNonNull(FilePath.decode(path)),
                requireNonNull(FilePath.decode(names.size() == 1 ? names.getFirst() : path)),
                pathInfo,
                fallback,
                ownPaths);
    }

    /** The real path, because PHP caches where a link leads, and would go on to run the old release. */
    private String serverRoot() {
        return config.remoteRoot() != null
                ? new String(config.remoteRoot().getBytes(UTF_8), ISO_8859_1)
                : requireNonNull(FilePath.decode(
                        StaticConfig.encoded(requireNonNull(root).realRoot())));
    }
}
