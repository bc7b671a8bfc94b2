package io.millrace.proxy.traffic.wire;

/**
 * Which trace a request belongs to, as the field {@code traceparent} says it.
 *
 * <pre>
 *   00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01
 *   version   trace                    span of the caller   whether it is sampled
 * </pre>
 *
 * <p>Spec: W3C Trace Context, section 3.2. Of a later version so much is read as it has in common with 00.
 */
public final class TraceParent {

    /** How many bytes it has in version 00. */
    public static final int LENGTH = 55;

    private static final int TRACE = 3;
    private static final int SPAN = 36;
    private static final int FLAGS = 53;
    private static final byte[] HEX = Octets.ascii("0123456789abcdef");

    private long traceHigh;
    private long traceLow;
    private long span;
    private int flags;

    /** Reads a value. Returns false, and is of no use then, where it does not keep the grammar to the letter. */
    public boolean read(byte[] bytes, int from, int to) {
        if (!hasForm(bytes, from, to)) {
            return false;
        }
        traceHigh = number(bytes, from + TRACE, 16);
        traceLow = number(bytes, from + TRACE + 16, 16);
        span = number(bytes, from + SPAN, 16);
        flags = (int) number(bytes, from + FLAGS, 2);
        return (traceHigh | traceLow) != 0 && span != 0;
    }

    private static boolean hasForm(byte[] bytes, int from, int to) {
        if (to - from < LENGTH) {
            return false;
        }
        for (int i = 0; i < LENGTH; i++) {
            byte octet = bytes[from + i];
            boolean hyphen = i == TRACE - 1 || i == SPAN - 1 || i == FLAGS - 1;
            if (hyphen ? octet != '-' : !(octet >= '0' && octet <= '9' || octet >= 'a' && octet <= 'f')) {
                return false;
            }
        }
        long version = number(bytes, from, 2);
        boolean ends = to - from == LENGTH;
        return version == 0 ? ends : version != 0xff && (ends || bytes[from + LENGTH] == '-');
    }

    private static long number(byte[] bytes, int from, int digits) {
        long number = 0;
        for (int i = 0; i < digits; i++) {
            byte digit = bytes[from + i];
            number = number << 4 | (digit <= '9' ? digit - '0' : digit - 'a' + 10);
        }
        return number;
    }

    /** Makes it another one. */
    public void renew(long newTraceHigh, long newTraceLow, boolean isSampled) {
        traceHigh = newTraceHigh;
        traceLow = newTraceLow;
        flags = isSampled ? 1 : 0;
    }

    public void span(long newSpan) {
        span = newSpan;
    }

    public long traceHigh() {
        return traceHigh;
    }

    public long traceLow() {
        return traceLow;
    }

    public long span() {
        return span;
    }

    /** Whether who began the trace wants it to be recorded. */
    public boolean sampled() {
        return (flags & 1) != 0;
    }

    /** Writes it in version 00 to the beginning of {@code out}. */
    public void write(byte[] out) {
        write(0, 2, out, 0);
        out[TRACE - 1] = '-';
        write(traceHigh, 16, out, TRACE);
        write(traceLow, 16, out, TRACE + 16);
        out[SPAN - 1] = '-';
        write(span, 16, out, SPAN);
        out[FLAGS - 1] = '-';
        write(flags, 2, out, FLAGS);
    }

    private static void write(long number, int digits, byte[] out, int at) {
        for (int i = 0; i < digits; i++) {
            out[at + i] = HEX[(int) (number >>> 4 * (digits - 1 - i)) & 0xf];
        }
    }
}
