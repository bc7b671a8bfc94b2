package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.traffic.wire.RequestHead;
import org.jspecify.annotations.NullMarked;

/** A way to make a new path from a request's. */
@NullMarked
public interface PathChange {

    /**
     * Writes the new path, which may have a query, to the empty {@code out}. The old one starts with a slash and has no dot
     * segments. Returns false, with nothing written, if the change does not apply to it.
     */
    boolean write(byte[] path, int from, int to, TextBuffer out);

    /**
     * Like the other form, for the path of a request. Dot segments are resolved first, as they were when the route was
     * chosen.
     */
    default boolean write(RequestHead head, TextBuffer out) {
        if (head.hasPath() && !DotSegments.occur(head.bytes(), head.pathStart(), head.pathEnd())) {
            return write(head.bytes(), head.pathStart(), head.pathEnd(), out);
        }
        byte[] path =
                head.hasPath() ? DotSegments.remove(head.bytes(), head.pathStart(), head.pathEnd()) : new byte[] {'/'};
        return write(path, 0, path.length, out);
    }
}
