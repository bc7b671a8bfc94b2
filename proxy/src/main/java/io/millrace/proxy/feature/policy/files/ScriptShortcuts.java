package io.millrace.proxy.feature.policy.files;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.config.value.MediaTypes;
import io.millrace.proxy.feature.policy.files.LookupResult.Outcome;
import io.millrace.proxy.traffic.route.OwnPath;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the script for a path from cached lookups of its prefixes, so that a site's countless paths need no lookup
 * each. A prefix ends with a slash. It is a script, or a directory whose listing shows that the next segment is missing.
 *
 * <p>Threading: any. It does not touch the disk.
 */
@NullMarked
final class ScriptShortcuts {

    /** The types of an HTML page and of a name without a known extension. */
    private static final List<String> PAGE_TYPES = List.of(MediaTypes.of(".html"), MediaTypes.of(""));

    private ScriptShortcuts() {}

    /**
     * Returns null if the path needs its own lookup.
     *
     * @param requested the percent-encoded path as the route sees it
     * @param ofPrefix gives the cached result of {@link ScriptLookup#findForPrefix}
     */
    static @Nullable LookupResult find(String requested, Function<String, @Nullable LookupResult> ofPrefix) {
        String decoded = FilePath.decode(requested);
        if (decoded == null || !requested.startsWith("/")) {
            return null;
        }
        if (decoded.contains(SourceFiles.SCRIPT_ENDING)) {
            return withPathInfo(requested, ofPrefix);
        }
        // An upload or an asset is requested as soon as it is written, when a listing may still lack it.
        return PAGE_TYPES.contains(MediaTypes.of(decoded)) ? frontController(requested, ofPrefix) : null;
    }

    private static @Nullable LookupResult withPathInfo(
            String requested, Function<String, @Nullable LookupResult> ofPrefix) {
        int end = OwnPath.scriptEnd(requested);
        String pathInfo = end < 0 || end == requested.length() ? null : ScriptLookup.pathInfo(requested.substring(end));
        LookupResult named = pathInfo == null ? null : ofPrefix.apply(requested.substring(0, end + 1));
        return pathInfo == null || named == null || named.outcome() != Outcome.SCRIPT
                ? null
                : new LookupResult(named.script().withPathInfo(pathInfo));
    }

    private static @Nullable LookupResult frontController(
            String requested, Function<String, @Nullable LookupResult> ofPrefix) {
        for (int start = 1; start < requested.length() && requested.charAt(start) != '/'; ) {
            LookupResult listing = ofPrefix.apply(requested.substring(0, start));
            if (listing == null || listing.outcome() != Outcome.SCRIPT) {
                return null;
            }
            int slash = requested.indexOf('/', start);
            int end = slash < 0 ? requested.length() : slash;
            if (listing.lacks(folded(requireNonNull(FilePath.decode(requested.substring(start, end)))))) {
                return listing;
            }
            start = end + 1;
        }
        return null;
    }

    /** A name in a listing. File systems may ignore case, and all names beyond ASCII count as one for their encodings. */
    static String folded(String name) {
        for (int i = 0; i < name.length(); i++) {
            if (name.charAt(i) > 0x7f) {
                return "";
            }
        }
        return name.toLowerCase(Locale.ROOT);
    }
}
