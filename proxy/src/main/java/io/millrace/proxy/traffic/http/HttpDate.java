package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.traffic.wire.DateText;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.ResponseHead;
import org.jspecify.annotations.NullMarked;

/** The current time as the value of a Date header (RFC 9110 section 6.6.1). Threading: any thread. */
@NullMarked
public final class HttpDate {

    private static final HeaderName DATE = HeaderName.of("Date");

    private static final class Formatted {
        final long second;
        final String text;
        final byte[] bytes;

        Formatted(long second) {
            this.second = second;
            this.text = DateText.format(second);
            this.bytes = FieldLines.ascii(text);
        }
    }

    private static volatile Formatted latest = new Formatted(0);

    private HttpDate() {}

    public static String now() {
        return current().text;
    }

    /** Adds the header unless there is one. */
    public static void addTo(ResponseHead head) {
        if (head.find(DATE) < 0) {
            byte[] value = current().bytes;
            head.add(DATE, value, 0, value.length);
        }
    }

    private static Formatted current() {
        long second = WallClock.source().millis() / 1000;
        Formatted known = latest;
        if (known.second != second) {
            known = new Formatted(second);
            latest = known;
        }
        return known;
    }
}
