package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.wire.RequestHead;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A way to make a new path from a request's. */
@NullMarked
public interface PathChange {

    /** How it sees the path. */
    PathView form();

    /**
     * Writes the new path, which may have a query, to the empty {@code out}. The old one starts with a slash, is
     * percent-encoded, and has no dot segments unless the form is raw. Returns false, with nothing written, if the change
     * does not apply to it.
     */
    boolean write(byte[] path, int from, int to, TextBuffer out);

    /** Like the other method, for the path of a request. Its segments are first resolved as they were for its route. */
    default boolean write(RequestHead head, TextBuffer out) {
        return head.hasPath()
                ? writeResolved(head.bytes(), head.pathStart(), head.pathEnd(), out)
                : write(new byte[] {'/'}, 0, 1, out);
    }

    /** The same for the path that would be forwarded, which a filter may have set. */
    default boolean writeForwarded(RequestHead head, TextBuffer out) {
        int from = head.requestTargetStart();
        int to = head.requestPathEnd();
        return from == to ? write(head, out) : writeResolved(head.requestTargetBytes(), from, to, out);
    }

    private boolean writeResolved(byte[] bytes, int from, int to, TextBuffer out) {
        byte[] path = resolved(bytes, from, to);
        return path == null ? write(bytes, from, to, out) : write(path, 0, path.length, out);
    }

    /** Null if there is nothing to resolve. */
    private byte @Nullable [] resolved(byte[] path, int from, int to) {
        if (form() == PathView.NORMALIZED) {
            return DotSegments.occur(path, from, to) ? DotSegments.remove(path, from, to) : null;
        }
        if (form().isUnchanged(path, from, to)) {
            return null;
        }
        // A path that cannot be decoded has no route.
        return requireNonNull(PathView.reencoded(new String(path, from, to - from, ISO_8859_1)))
                .getBytes(ISO_8859_1);
    }
}
