package io.millrace.proxy.net.proxyprotocol;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/**
 * The reading of one PROXY header of either version, from its first byte on, in pieces as they come.
 *
 * <p>It takes the bytes of the header and none behind it, and refuses with the first byte that no header can have. A header is
 * required: there is no guessing whether the connection has one.
 *
 * <p>Threading: one thread. Limits: {@value #MAX_BYTES} bytes, and at most twice of what has come, but for the first 64.
 */
public final class ProxyHeaderReader {

    /** The longest header that is read. Extensions may make it so long, such as a certificate of the client's. */
    public static final int MAX_BYTES = 16 * 1024;

    private static final int FIRST_BYTES = 64;

    private byte[] bytes = new byte[FIRST_BYTES];
    private int length;

    /**
     * Takes what belongs to the header.
     *
     * @return what it says, or why it is none; null while more is needed, and then nothing is left in {@code in}. Not to be called again
     *     after that.
     */
    public ProxyOutcome readOrNull(ByteBuf in) {
        ProxyOutcome outcome = null;
        while (outcome == null && in.isReadable()) {
            outcome = length < HeaderBlock.FIXED_BYTES || isLine() ? takeByte(in) : takeRest(in);
        }
        return outcome;
    }

    /** Memory that it holds. */
    public int heldBytes() {
        return bytes.length;
    }

    private boolean isLine() {
        return HeaderLine.beginsWith(bytes[0]);
    }

    private ProxyOutcome takeByte(ByteBuf in) {
        makeRoom(1);
        bytes[length] = in.readByte();
        length++;
        if (isLine()) {
            return HeaderLine.outcomeOrNull(bytes, length);
        }
        ProxyRefusal refusal = HeaderBlock.refusalOrNull(bytes, length);
        return refusal != null ? refusal : wholeBlockOrNull();
    }

    private ProxyOutcome takeRest(ByteBuf in) {
        int taken = Math.min(in.readableBytes(), HeaderBlock.totalBytes(bytes) - length);
        makeRoom(taken);
        in.readBytes(bytes, length, taken);
        length += taken;
        return wholeBlockOrNull();
    }

    private ProxyOutcome wholeBlockOrNull() {
        boolean whole = length >= HeaderBlock.FIXED_BYTES && length == HeaderBlock.totalBytes(bytes);
        return whole ? HeaderBlock.parse(bytes, length) : null;
    }

    /** Grows with what comes, not with what is announced. */
    private void makeRoom(int more) {
        if (length + more > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(length + more, 2 * bytes.length));
        }
    }
}
