package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.traffic.route.OwnPath;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The script that a path leads to. Texts are decoded, and have one character for each byte.
 *
 * @param root the document root as the FastCGI server sees it
 * @param path below the root
 * @param name the path under which clients know it
 * @param ownPaths the paths whose guards apply to it, apart from the requested one
 */
@NullMarked
record Script(String root, String path, String name, String pathInfo, Found found, List<OwnPath> ownPaths) {

    enum Found {
        BY_NAME,
        /** It is the front controller, for a missing file. */
        AS_FALLBACK,
        /** The same, and the first directory of the path is missing, so all paths below that lead here. */
        AS_FALLBACK_FOR_DIRECTORY
    }
}
