package io.millrace.proxy.traffic.wire;

import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The entity tag of a compressed response, and the way back to the backend's tag.
 *
 * <p>Why: other bytes must not have the same strong tag (RFC 9110 section 8.8.3). {@code W/} alone could not be undone,
 * because OData and FHIR servers expect their own weak tags in If-Match. A suffix needs no state, so any node undoes it.
 */
@NullMarked
public final class EntityTags {

    /** Clients store it, so it has a version. */
    private static final String SUFFIX = "-millrace1";

    private static final String WEAK = "W/";
    private static final HeaderName AUTHORIZATION = HeaderName.of("Authorization");

    private static final HeaderName IF_NONE_MATCH = HeaderName.of("If-None-Match");
    private static final HeaderName RANGE = HeaderName.of("Range");

    /** Not If-Range: the client has compressed bytes, which a range of the original cannot continue. */
    private static final HeaderName[] CONDITIONS = {HeaderName.of("If-Match"), IF_NONE_MATCH, HeaderName.of("If")};

    private EntityTags() {}

    public static boolean isWeak(String tag) {
        return tag.startsWith(WEAK);
    }

    /** The tag of the compressed form. Some backends omit the quotes. */
    public static String compressed(String strong) {
        int end = strong.length() - (strong.endsWith("\"") ? 1 : 0);
        return WEAK + strong.substring(0, end) + SUFFIX + strong.substring(end);
    }

    /** Undoes {@link #compressed} for each tag in a header value, also if the client has removed {@code W/}. */
    public static String restore(String value) {
        int suffix = value.indexOf(SUFFIX);
        if (suffix < 0) {
            return value;
        }
        StringBuilder restored = new StringBuilder();
        int copied = 0;
        for (; suffix >= 0; suffix = value.indexOf(SUFFIX, copied)) {
            String before = value.substring(copied, suffix);
            copied = suffix + SUFFIX.length();
            int weak = value.startsWith("\"", copied)
                    ? before.lastIndexOf('"') - WEAK.length()
                    : Math.max(before.lastIndexOf(','), Math.max(before.lastIndexOf(' '), before.lastIndexOf('['))) + 1;
            if (before.startsWith(WEAK, weak)) {
                restored.append(before, 0, weak).append(before, weak + WEAK.length(), before.length());
            } else {
                restored.append(before);
            }
        }
        return restored.append(value, copied, value.length()).toString();
    }

    /**
     * Gives the conditions of a request the backend's own tags. Allocates only if there is one to restore.
     *
     * @param acceptsCompression whether a request may get a compressed response
     */
    public static void restore(RequestHead head, Predicate<RequestHead> acceptsCompression) {
        for (int field = 0, count = head.fieldCount(); field < count; field++) {
            if (Octets.lower(head.bytes()[head.nameStart(field)]) != 'i' || head.dropped(field)) {
                continue;
            }
            for (HeaderName name : CONDITIONS) {
                if (name.matches(head, field) && hasSuffix(head, field) && !isSigned(head)) {
                    restore(head, field, name, acceptsCompression);
                }
            }
        }
    }

    /** A read must not take the plain bytes for the compressed ones that the tag names. A write concerns both. */
    private static void restore(
            RequestHead head, int field, HeaderName name, Predicate<RequestHead> acceptsCompression) {
        if (head.method() == Method.GET || head.method() == Method.HEAD) {
            if (!IF_NONE_MATCH.matches(head, field)) {
                for (int range = head.find(RANGE); range >= 0; range = head.find(RANGE)) {
                    head.drop(range);
                }
            } else if (head.find(RANGE) >= 0 || !acceptsCompression.test(head)) {
                return;
            }
        }
        head.replace(field, name, restore(head.value(field)));
    }

    private static boolean hasSuffix(RequestHead head, int field) {
        byte[] bytes = head.bytes();
        for (int at = head.valueStart(field); at + SUFFIX.length() <= head.valueEnd(field); at++) {
            if (bytes[at] == '-' && Octets.equalAnyCase(SUFFIX, bytes, at, at + SUFFIX.length())) {
                return true;
            }
        }
        return false;
    }

    /** Whether the client signs its headers, as for S3 or Azure Storage, so that its conditions must not change. */
    public static boolean isSigned(RequestHead head) {
        String credentials = head.list(AUTHORIZATION);
        return credentials.contains("SignedHeaders=") || credentials.startsWith("SharedKey");
    }
}
