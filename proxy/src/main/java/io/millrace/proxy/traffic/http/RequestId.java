package io.millrace.proxy.traffic.http;

import io.netty.buffer.ByteBuf;
import java.util.HexFormat;
import java.util.SplittableRandom;

/** A number that one request is known by, wherever it goes: 128 random bits, as 32 hexadecimal digits. Threading: one worker. */
public final class RequestId {

    static final int DIGITS = 32;

    private static final byte[] HEX = FieldLines.ascii("0123456789abcdef");

    private long high;
    private long low;

    /** Makes it another one. */
    public void renew(SplittableRandom random) {
        high = random.nextLong();
        low = random.nextLong();
    }

    public long high() {
        return high;
    }

    public long low() {
        return low;
    }

    /** Fills the first {@value #DIGITS} bytes. */
    void write(byte[] out) {
        for (int digit = 0; digit < DIGITS; digit++) {
            long half = digit < DIGITS / 2 ? high : low;
            out[digit] = HEX[(int) (half >>> (60 - 4 * (digit % 16))) & 0xf];
        }
    }

    public String text() {
        return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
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
