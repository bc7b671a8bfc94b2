package io.millrace.proxy.traffic.route;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import com.google.re2j.Pattern;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request or TLS connection as routes see it. A subclass knows who sent it; here the sender is unknown.
 *
 * <p>Threading: one thread, which reuses it for each lookup.
 */
@NullMarked
public class RouteRequest {
    private static final byte[] ROOT = {'/'};

    private @Nullable RequestHead head;
    private boolean plain;
    private boolean plainKnown;
    private byte[] path = ROOT;
    private int pathStart;
    private int pathEnd;
    private byte[] scratch = {};
    private @Nullable String hostText;
    private @Nullable String pathText;
    private @Nullable Map<BooleanSupplier, Boolean> decided;

    /** See {@link #ownPath()}. */
    @Nullable
    String ownPath;

    /** See {@link #announced()}. */
    @Nullable
    Preflight announced;

    /** The routes that a lookup passes over; null for none. */
    @Nullable
    List<RouteScope> skipped;

    /** Holds the host, and the path as it was sent. */
    byte[] bytes = ROOT;

    int hostStart;
    int hostEnd;
    int sentStart;
    int sentEnd;

    /** Points this at a complete head, and returns it. */
    public final RouteRequest set(RequestHead request) {
        set(request.bytes(), request.hostStart(), request.hostEnd(), request.pathStart(), request.pathEnd());
        head = request;
        return this;
    }

    /**
     * Points this at a host and path without a head, and returns it. The host has no port and may be empty. The path has
     * no query; an empty one counts as {@code /}.
     */
    public final RouteRequest set(byte[] text, int hostFrom, int hostTo, int pathFrom, int pathTo) {
        head = null;
        decided = null;
        ownPath = null;
        hostText = null;
        bytes = text;
        hostStart = hostFrom;
        hostEnd = hostTo;
        sentStart = pathFrom;
        sentEnd = pathTo;
        plainKnown = false;
        return this;
    }

    /** The first result of a changing condition, so that a request cannot miss both a route and its opposite. */
    public final boolean decideOnce(BooleanSupplier condition) {
        if (decided == null) {
            decided = head == null ? new HashMap<>(2) : head.decided();
        }
        return decided.computeIfAbsent(condition, BooleanSupplier::getAsBoolean);
    }

    /** Only for conditions of HTTP listeners. */
    public final RequestHead head() {
        return requireNonNull(head);
    }

    /** The IP address of the original client, in 4 or 16 bytes; null if it is unknown. */
    public byte @Nullable [] source() {
        return null;
    }

    /** Whether the original client used https. */
    public boolean https() {
        return false;
    }

    /** Whether a match may use header number {@code field} of {@link #head()}, given who sent it. */
    public boolean believes(int field) {
        return true;
    }

    /** Looks at the path that was sent, in this form. Returns false if it has no such form. */
    public final boolean lookAt(PathView form) {
        if (sentStart == sentEnd) {
            lookAt(ROOT, 0, ROOT.length);
        } else if (bytes[sentStart] != '/' || isPlain() || form.isUnchanged(bytes, sentStart, sentEnd)) {
            lookAt(bytes, sentStart, sentEnd);
        } else {
            lookAt(scratch(), 0, form.write(bytes, sentStart, sentEnd, scratch));
        }
        return pathEnd >= 0;
    }

    /** Whether the path that was sent has one reading only. */
    final boolean isPlain() {
        if (!plainKnown) {
            plain = PathReadings.isPlain(bytes, sentStart, sentEnd);
            plainKnown = true;
        }
        return plain;
    }

    /** A buffer with room for the path that was sent. {@link #lookAt(PathView)} uses it too. */
    final byte[] scratch() {
        if (scratch.length < sentEnd - sentStart) {
            scratch = new byte[Math.max(sentEnd - sentStart, 2 * scratch.length)];
        }
        return scratch;
    }

    /** Looks at one of the {@link PathReadings}, as the routes of this form write it. */
    final void lookAtReading(String reading, PathView form) {
        // Decoded routes know no escapes. Those that a backend may keep are left to the readings. A line feed
        // stays escaped, because it changes what a dot and $ match in an expression.
        String text = form == PathView.DECODED
                ? PathReadings.decode(
                        reading, octet -> octet != '/' && octet != '\n' && !NormalPath.isUnreserved(octet))
                : reading;
        lookAt(text.getBytes(ISO_8859_1), 0, text.length());
    }

    final boolean skips(Route<?> route) {
        return skipped != null && skipped.contains(route.scope());
    }

    final boolean pathStartsWith(String text) {
        int same = 0;
        while (same < text.length()
                && pathStart + same < pathEnd
                && path[pathStart + same] == (byte) text.charAt(same)) {
            same++;
        }
        return same == text.length();
    }

    /** Looks at another path than the one that was sent. */
    public final void lookAt(byte[] text, int start, int end) {
        path = text;
        pathStart = start;
        pathEnd = end;
        pathText = null;
    }

    /** The {@link OwnPath} whose route is being looked up, percent-encoded; null in any other lookup. */
    public final @Nullable String ownPath() {
        return ownPath;
    }

    /** What a preflight announces, while the route of that request is being looked up; otherwise null. */
    public final @Nullable Preflight announced() {
        return announced;
    }

    /** Holds the path that is being looked up. */
    public final byte[] path() {
        return path;
    }

    public final int pathStart() {
        return pathStart;
    }

    public final int pathEnd() {
        return pathEnd;
    }

    /** Whether the expression is found in the path. As in nginx, {@code $} also matches before a final line feed. */
    public final boolean pathHas(Pattern regex) {
        String text = pathText();
        return regex.matcher(text).find()
                || (text.endsWith("\n")
                        && regex.matcher(text.substring(0, text.length() - 1)).find());
    }

    /** One character for each byte. */
    private String pathText() {
        if (pathText == null) {
            pathText = new String(path, pathStart, pathEnd - pathStart, ISO_8859_1);
        }
        return pathText;
    }

    /** The host in lower case, without a final dot. */
    public final String hostText() {
        if (hostText == null) {
            int end = hostEnd > hostStart && bytes[hostEnd - 1] == '.' ? hostEnd - 1 : hostEnd;
            hostText = new String(bytes, hostStart, end - hostStart, ISO_8859_1).toLowerCase(Locale.ROOT);
        }
        return hostText;
    }
}
