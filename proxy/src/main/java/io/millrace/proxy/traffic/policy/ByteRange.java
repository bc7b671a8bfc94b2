package io.millrace.proxy.traffic.policy;

import java.math.BigInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The part of a body that a {@code Range} header asks for (RFC 9110 section 14). A length of 0 is unsatisfiable. */
@NullMarked
public record ByteRange(long start, long length) {

    private static final Pattern ONE_RANGE =
            Pattern.compile("bytes= ?(\\d{1,40})?-(\\d{1,40})?", Pattern.CASE_INSENSITIVE);
    private static final BigInteger MAX_LONG = BigInteger.valueOf(Long.MAX_VALUE);

    /** Returns null if the whole body is to be sent: the header is invalid or has several ranges, or the body is empty. */
    public static @Nullable ByteRange parse(String header, long size) {
        Matcher range = ONE_RANGE.matcher(header);
        if (size == 0 || !range.matches() || (range.group(1) == null && range.group(2) == null)) {
            return null;
        }
        if (range.group(1) == null) {
            long suffix = Math.min(number(range.group(2)), size);
            return new ByteRange(size - suffix, suffix);
        }
        long first = number(range.group(1));
        long last = range.group(2) == null ? Long.MAX_VALUE : number(range.group(2));
        if (last < first) {
            return null;
        }
        return first >= size ? new ByteRange(size, 0) : new ByteRange(first, Math.min(last, size - 1) - first + 1);
    }

    private static long number(String digits) {
        return new BigInteger(digits).min(MAX_LONG).longValue();
    }

    public String contentRange(long size) {
        return "bytes " + (length == 0 ? "*" : start + "-" + (start + length - 1)) + "/" + size;
    }
}
