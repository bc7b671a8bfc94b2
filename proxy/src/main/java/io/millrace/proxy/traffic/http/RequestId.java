package io.millrace.proxy.traffic.http;

import io.netty.buffer.ByteBuf;
import java.util.SplittableRandom;

/** A number that one request is known by, wherever it goes: 128 random bits, as 32 hexadecimal digits. Threading: one worker. */
final class RequestId {

    private static final byte[] HEX = FieldLines.ascii("0123456789abcdef");

    private long high;
    private long low;

    /** Makes it another one. */
    void renew(SplittableRandom random) {
        high = random.nextLong();
        low = random.nextLong();
    }

    long high() {
        return high;
    }

    long low() {
        return low;
    }

    void write(ByteBuf out) {
        write(out, high);
        write(out, low);
    }

    private static void write(ByteBuf out, long half) {
        for (int shift = 56; shift >= 0; shift -= 8) {
            int octet = (int) (half >>> shift);
            out.writeShort(HEX[octet >>> 4 & 0xf] << 8 | HEX[octet & 0xf]);
        }
    }
}
