package io.millrace.proxy.traffic.accesslog;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * Instants as text, in UTC, made anew once a second.
 *
 * <p>Threading: one thread. Time: milliseconds since 1970.
 */
final class TimeText {

    /** How an instant is written. */
    enum Style {
        /** {@code 2026-11-23T15:04:05.123Z}. Spec: RFC 3339. */
        ISO("uuuu-MM-dd'T'HH:mm:ss", ".", "Z"),
        /** {@code 23/Nov/2026:15:04:05 +0000}, as the common log format has it. */
        COMMON("dd/MMM/uuuu:HH:mm:ss", null, " +0000"),
        /** {@code 23/Nov/2026:15:04:05.123}, as HAProxy has it. */
        HAPROXY("dd/MMM/uuuu:HH:mm:ss", ".", "");

        private final DateTimeFormatter seconds;
        private final String point;
        private final byte[] end;

        Style(String pattern, String pointOrNull, String end) {
            this.seconds = DateTimeFormatter.ofPattern(pattern, Locale.ROOT).withZone(ZoneOffset.UTC);
            this.point = pointOrNull;
            this.end = end.getBytes(StandardCharsets.US_ASCII);
        }
    }

    private final Style style;
    private long second = Long.MIN_VALUE;
    private byte[] text;

    TimeText(Style style) {
        this.style = style;
    }

    void write(LineBuffer out, long millis) {
        long thisSecond = Math.floorDiv(millis, 1000L);
        if (thisSecond != second) {
            second = thisSecond;
            text = style.seconds.format(Instant.ofEpochSecond(thisSecond)).getBytes(StandardCharsets.US_ASCII);
        }
        out.add(text);
        if (style.point != null) {
            out.addThousandths((int) Math.floorMod(millis, 1000L));
        }
        out.add(style.end);
    }
}
