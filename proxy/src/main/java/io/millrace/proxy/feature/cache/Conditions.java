package io.millrace.proxy.feature.cache;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.traffic.policy.ByteRange;
import io.millrace.proxy.traffic.wire.DateText;
import io.millrace.proxy.traffic.wire.EntityTags;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A client's conditions and range, applied to a stored response (RFC 9111 section 4.3.2, RFC 9110 section 13). */
@NullMarked
final class Conditions {

    static final HeaderName IF_NONE_MATCH = HeaderName.of("If-None-Match");
    static final HeaderName IF_MODIFIED_SINCE = HeaderName.of("If-Modified-Since");
    static final HeaderName RANGE = HeaderName.of("Range");
    static final HeaderName IF_RANGE = HeaderName.of("If-Range");

    private static final Pattern CONTENT_RANGE = Pattern.compile("bytes \\d+-\\d+/(\\d{1,18})");

    private Conditions() {}

    static void removeValidators(RequestHead request) {
        remove(request, IF_NONE_MATCH, IF_MODIFIED_SINCE);
    }

    /** Makes a request ask for the whole response. */
    static void removeAll(RequestHead request) {
        remove(request, IF_NONE_MATCH, IF_MODIFIED_SINCE, IF_RANGE, RANGE);
    }

    private static void remove(RequestHead request, HeaderName... names) {
        for (int field = 0; field < request.fieldCount(); field++) {
            for (HeaderName name : names) {
                if (name.matchesAlias(request, field)) {
                    request.drop(field);
                }
            }
        }
    }

    /** Whether it asks for a range that does not start at the first byte. */
    static boolean seeks(RequestHead request) {
        String range = request.list(RANGE);
        return !range.isEmpty() && !range.startsWith("bytes=0-");
    }

    /** The length of the whole body of which a 206 has one range; -1 if it is unknown. */
    static long completeLength(HeaderLines partial) {
        Matcher range = CONTENT_RANGE.matcher(partial.list("Content-Range"));
        return range.matches() ? Long.parseLong(range.group(1)) : -1;
    }

    static boolean notModified(RequestHead request, StoredResponse response) {
        if (response.status >= 300) {
            return false;
        }
        String tags = request.list(IF_NONE_MATCH);
        if (!tags.isEmpty()) {
            String own = response.etag == null ? "*" : opaque(response.etag);
            // The backend may be another Millrace, whose suffix the request has lost here.
            String restored = EntityTags.restore(own);
            return Directives.split(tags).stream()
                    .map(Conditions::opaque)
                    .anyMatch(tag -> tag.equals("*") || tag.equals(own) || tag.equals(restored));
        }
        String since = request.list(IF_MODIFIED_SINCE);
        if (since.isEmpty() || response.lastModified == null) {
            return false;
        }
        Instant now = WallClock.source().instant();
        Instant known = DateText.parse(since, now);
        Instant modified = DateText.parse(response.lastModified, now);
        return known != null && modified != null && !modified.isAfter(known);
    }

    private static String opaque(String tag) {
        return EntityTags.isWeak(tag) ? tag.substring(2) : tag;
    }

    /** The part to send; null for the whole response. */
    static @Nullable ByteRange range(RequestHead request, StoredResponse response, long length) {
        String range = request.list(RANGE);
        if (range.isEmpty() || response.status != 200 || length < 0 || request.method() != Method.GET) {
            return null;
        }
        String validator = request.list(IF_RANGE);
        boolean current = validator.isEmpty()
                || (validator.equals(response.etag) && !validator.startsWith("W/"))
                || validator.equals(response.lastModified);
        return current ? ByteRange.parse(range, length) : null;
    }
}
