package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.traffic.wire.DateText;
import java.time.Instant;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The validators of a file, and the conditional requests that compare them (RFC 9110 section 13). */
@NullMarked
record FileVersion(Instant modified, long size, Instant now) {

    /** The conditional headers of a request; null where it has none. */
    record Conditions(
            @Nullable String ifMatch,
            @Nullable String ifUnmodifiedSince,
            @Nullable String ifNoneMatch,
            @Nullable String ifModifiedSince,
            @Nullable String ifRange) {}

    /** Has no inode number, so that nodes with copies of a file agree. */
    String etag() {
        return '"' + Long.toHexString(modified.toEpochMilli()) + '-' + Long.toHexString(size) + '"';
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
