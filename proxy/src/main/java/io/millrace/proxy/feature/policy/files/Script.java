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
 * @param fallback whether it is the front controller, for a missing file
 * @param ownPaths the paths whose guards apply to it, apart from the requested one
 */
@NullMarked
record Script(String root, String path, String name, String pathInfo, boolean fallback, List<OwnPath> ownPaths) {

    boolean hasManyPaths() {
        return fallback || !pathInfo.isEmpty();
    }

    Script withPathInfo(String other) {
        return new Script(root, path, name, other, fallback, ownPaths);
    }
}
