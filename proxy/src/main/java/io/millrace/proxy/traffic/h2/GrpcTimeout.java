package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import java.util.concurrent.TimeUnit;

/** The time that a client of gRPC gives its call. Spec: gRPC over HTTP/2, "Timeout": up to 8 digits and a unit. */
final class GrpcTimeout {

    /** For any time. */
    static final long NONE = Long.MAX_VALUE;

    private static final int MOST_DIGITS = 8;

    private GrpcTimeout() {}

    /** The nanoseconds that the value of a grpc-timeout field stands for; {@link #NONE} for one that is malformed. */
    static long nanos(DecodedHeader line) {
        byte[] b = line.bytes();
        int from = line.valueStart();
        int digits = line.valueLength() - 1;
        TimeUnit unit = digits < 1 || digits > MOST_DIGITS ? null : unitOrNull(b[from + digits]);
        if (unit == null) {
            return NONE;
        }
        long amount = 0;
        for (int i = 0; i < digits; i++) {
            int digit = b[from + i] - '0';
            if (digit < 0 || digit > 9) {
                return NONE;
            }
            amount = 10 * amount + digit;
        }
        return unit.toNanos(amount);
    }

    private static TimeUnit unitOrNull(byte letter) {
        return switch (letter) {
            case 'H' -> TimeUnit.HOURS;
            case 'M' -> TimeUnit.MINUTES;
            case 'S' -> TimeUnit.SECONDS;
            case 'm' -> TimeUnit.MILLISECONDS;
            case 'u' -> TimeUnit.MICROSECONDS;
            case 'n' -> TimeUnit.NANOSECONDS;
            default -> null;
        };
    }
}
