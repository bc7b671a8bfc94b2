package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * All that a lookup depends on: the route, the path after any rewrite, and whether the requested path ends with a slash.
 * It is comparable, so that paths with equal hashes cannot slow a hash map down.
 *
 * <p>Threading: a worker reuses one key to search without allocating. A {@link #copy} never changes.
 */
@NullMarked
final class FileKey implements Comparable<FileKey> {

    private static final byte[] NO_BYTES = {};

    private long route;
    private byte[] bytes = NO_BYTES;
    private int start;
    private int end;
    private boolean slash;
    private int hash;

    /** Points this key at the path in {@code head}, and returns it. */
    FileKey set(long routeId, RequestHead head) {
        slash = head.pathEnd() > head.pathStart() && head.bytes()[head.pathEnd() - 1] == '/';
        return setPath(routeId, head.requestTargetBytes(), head.requestTargetStart(), head.requestTargetEnd());
    }

    /** The key of a path that no client has asked for, so that a directory never leads to a redirect. */
    static FileKey of(long routeId, String path) {
        FileKey key = new FileKey();
        key.slash = true;
        return key.setPath(routeId, path.getBytes(StandardCharsets.ISO_8859_1), 0, path.length());
    }

    private FileKey setPath(long routeId, byte[] target, int from, int to) {
        route = routeId;
        bytes = target;
        start = from;
        int sum = Long.hashCode(routeId);
        int at = start;
        for (; at < to && bytes[at] != '?'; at++) {
            sum = 31 * sum + bytes[at];
        }
        end = at;
        hash = sum;
        return this;
    }

    /** The key for all paths that start with {@code prefix}. No route has a negative ID. */
    static FileKey ofPrefix(long routeId, String prefix) {
        return of(~routeId, prefix);
    }

    boolean isOfPrefix() {
        return route < 0;
    }

    FileKey copy() {
        FileKey copy = new FileKey();
        copy.route = route;
        copy.bytes = Arrays.copyOfRange(bytes, start, end);
        copy.end = end - start;
        copy.slash = slash;
        copy.hash = hash;
        return copy;
    }

    String path() {
        return start == end ? "/" : new String(bytes, start, end - start, StandardCharsets.ISO_8859_1);
    }

    int pathBytes() {
        return end - start;
    }

    boolean requestedWithSlash() {
        return slash;
    }

    @Override
    public int compareTo(FileKey other) {
        if (route != other.route) {
            return Long.compare(route, other.route);
        }
        return slash != other.slash
                ? Boolean.compare(slash, other.slash)
                : Arrays.compare(bytes, start, end, other.bytes, other.start, other.end);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof FileKey key && compareTo(key) == 0;
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
