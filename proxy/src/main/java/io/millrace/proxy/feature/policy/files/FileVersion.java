package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.traffic.policy.ContentCoding;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.DateText;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.time.Instant;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The validators of a file, and the conditional requests that compare them (RFC 9110 section 13). */
@NullMarked
record FileVersion(Instant modified, long size, String etag, Instant now) {

    /** The conditional headers of a request; null where it has none. */
    record Conditions(
            @Nullable String ifMatch,
            @Nullable String ifUnmodifiedSince,
            @Nullable String ifNoneMatch,
            @Nullable String ifModifiedSince,
            @Nullable String ifRange) {

        private static final Conditions NONE = new Conditions(null, null, null, null, null);

        private static final HeaderName IF_MATCH = HeaderName.of("If-Match");
        private static final HeaderName IF_UNMODIFIED_SINCE = HeaderName.of("If-Unmodified-Since");
        private static final HeaderName IF_NONE_MATCH = HeaderName.of("If-None-Match");
        private static final HeaderName IF_MODIFIED_SINCE = HeaderName.of("If-Modified-Since");
        private static final HeaderName IF_RANGE = HeaderName.of("If-Range");

        static Conditions of(Request request) {
            if (!mayHaveAny(request.head())) {
                return NONE;
            }
            return new Conditions(
                    list(request, IF_MATCH),
                    request.header(IF_UNMODIFIED_SINCE),
                    list(request, IF_NONE_MATCH),
                    request.header(IF_MODIFIED_SINCE),
                    request.header(IF_RANGE));
        }

        /** Whether the name of some header starts with "if". */
        private static boolean mayHaveAny(RequestHead head) {
            byte[] bytes = head.bytes();
            for (int field = 0; field < head.fieldCount(); field++) {
                int start = head.nameStart(field);
                if ((bytes[start] | 0x20) == 'i' && (bytes[start + 1] | 0x20) == 'f') {
                    return true;
                }
            }
            return false;
        }

        private static @Nullable String list(Request request, HeaderName name) {
            return request.find(name) < 0 ? null : request.head().list(name);
        }
    }

    /** The entity tag has no inode number, so that nodes with copies of a file agree. */
    static FileVersion of(Instant modified, long size, @Nullable ContentCoding coding, Instant now) {
        String tag = Long.toHexString(modified.toEpochMilli()) + '-' + Long.toHexString(size);
        return new FileVersion(modified, size, '"' + tag + (coding == null ? "" : "-" + coding.token()) + '"', now);
    }

    String lastModified() {
        return DateText.format(modifiedSecond());
    }

    /** A date in the future would make caches miss the changes before it (RFC 9110 section 8.8.2.1). */
    private long modifiedSecond() {
        return Math.min(modified.getEpochSecond(), now.getEpochSecond());
    }

    boolean preconditionFails(Conditions request) {
        if (request.ifMatch() != null) {
            return !lists(request.ifMatch(), etag());
        }
        Instant since = date(request.ifUnmodifiedSince());
        return since != null && modifiedSecond() > since.getEpochSecond();
    }

    boolean notModified(Conditions request) {
        if (request.ifNoneMatch() != null) {
            return lists(request.ifNoneMatch(), etag()) || lists(request.ifNoneMatch(), "W/" + etag());
        }
        Instant since = date(request.ifModifiedSince());
        return since != null && modifiedSecond() <= since.getEpochSecond();
    }

    boolean allowsRange(Conditions request) {
        String validator = request.ifRange();
        if (validator == null || validator.equals(etag())) {
            return true;
        }
        Instant date = date(validator);
        return date != null && date.getEpochSecond() == modified.getEpochSecond();
    }

    private static boolean lists(String header, String etag) {
        return header.equals("*")
                || Arrays.stream(header.split(",", -1))
                        .anyMatch(each -> each.strip().equals(etag));
    }

    /** An invalid date is ignored. */
    private @Nullable Instant date(@Nullable String header) {
        return header == null ? null : DateText.parse(header, now);
    }
}
