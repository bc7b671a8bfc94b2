package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The literal that one connection last sent at each position of a field section, encoded and decoded. Without a dynamic
 * table, a client repeats its cookies, its token and most other headers in each request.
 *
 * <p>Several users may share a connection, so the time of a comparison does not depend on where two literals differ.
 * Limits: the first {@value #POSITIONS} positions, and {@value #MAX_BYTES} bytes.
 */
@NullMarked
final class RecentLiterals {
    static final int MAX_BYTES = 8 * 1024;

    /** A shorter never-indexed value could be guessed whole, and the saved time would confirm the guess. */
    private static final int MIN_SECRET_BYTES = 64;

    private static final int POSITIONS = 48;
    private static final int ENTRY_BYTES = 80;
    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

    /** The array of each holds the encoded literal, and then the line. */
    private final @Nullable DecodedHeader[] lines = new DecodedHeader[POSITIONS];

    private int heldBytes;

    /** The line, if the same literal is at {@code from}. Its {@link DecodedHeader#start} is the encoded length. */
    @Nullable
    DecodedHeader find(int position, byte[] section, int from) {
        DecodedHeader line = position < POSITIONS ? lines[position] : null;
        if (line == null || line.start() > section.length - from) {
            return null;
        }
        byte[] known = line.bytes();
        int last = line.start() - Long.BYTES;
        long difference = word(known, last) ^ word(section, from + last);
        for (int at = 0; at < last; at += Long.BYTES) {
            difference |= word(known, at) ^ word(section, from + at);
        }
        return difference == 0 ? line : null;
    }

    private static long word(byte[] bytes, int at) {
        return (long) WORDS.get(bytes, at);
    }

    /** Copies a line that was decoded from {@code section[from, to)}, if it is worth that and there is room. */
    void add(int position, DecodedHeader line, byte[] section, int from, int to) {
        int encodedBytes = to - from;
        if (position >= POSITIONS || encodedBytes < (line.neverIndexed() ? MIN_SECRET_BYTES : Long.BYTES)) {
            return;
        }
        int needed = encodedBytes + line.length();
        DecodedHeader kept = lines[position];
        byte[] bytes;
        if (kept != null && needed <= kept.bytes().length && 2 * needed >= kept.bytes().length) {
            bytes = kept.bytes();
        } else {
            int growth = kept == null ? needed + ENTRY_BYTES : needed - kept.bytes().length;
            if (growth > MAX_BYTES - heldBytes) {
                return;
            }
            heldBytes += growth;
            kept = new DecodedHeader();
            lines[position] = kept;
            bytes = new byte[needed];
        }
        System.arraycopy(section, from, bytes, 0, encodedBytes);
        System.arraycopy(line.bytes(), line.start(), bytes, encodedBytes, line.length());
        kept.view(bytes, encodedBytes, line.nameLength(), line.valueLength(), line.traits());
    }

    int heldBytes() {
        return heldBytes;
    }
}
