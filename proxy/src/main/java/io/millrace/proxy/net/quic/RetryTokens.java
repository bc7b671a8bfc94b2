package io.millrace.proxy.net.quic;

import io.netty.buffer.ByteBuf;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.NullMarked;

/**
 * The tokens of Retry packets, by which a client proves its address: a time, an HMAC, and the original connection ID.
 * Only the worker that made a token reads it, so the format has no version.
 *
 * <p>Threading: one worker. Time: monotonic nanoseconds, as arguments. Spec: RFC 9000 section 8.1.
 */
@NullMarked
final class RetryTokens {
    private static final int MAC_BYTES = 16;
    static final int ID_OFFSET = Long.BYTES + MAC_BYTES;
    static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final String ALGORITHM = "HmacSHA256";

    private final Mac mac;

    /** Keeps the machine's uptime out of the tokens. */
    private final long clockOffset;

    RetryTokens(SecureRandom random) {
        byte[] key = new byte[32];
        random.nextBytes(key);
        clockOffset = random.nextLong();
        try {
            mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(key, ALGORITHM));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    void write(ByteBuf out, ByteBuf originalId, InetAddress client, long nowNanos) {
        long time = nowNanos + clockOffset;
        out.writeLong(time).writeBytes(sign(time, originalId, client)).writeBytes(originalId.duplicate());
    }

    boolean isValid(ByteBuf token, InetAddress client, long nowNanos) {
        int idBytes = token.readableBytes() - ID_OFFSET;
        if (idBytes < 0 || idBytes > PacketHeader.ID_BYTES) {
            return false;
        }
        ByteBuf rest = token.duplicate();
        long time = rest.readLong();
        byte[] presented = new byte[MAC_BYTES];
        rest.readBytes(presented);
        return nowNanos + clockOffset - time <= LIFETIME_NANOS
                && MessageDigest.isEqual(presented, sign(time, rest, client));
    }

    private byte[] sign(long time, ByteBuf originalId, InetAddress client) {
        byte[] address = client.getAddress();
        mac.update(ByteBuffer.allocate(Long.BYTES + 1)
                .putLong(time)
                .put((byte) address.length)
                .flip());
        mac.update(address);
        mac.update(originalId.nioBuffer());
        return Arrays.copyOf(mac.doFinal(), MAC_BYTES);
    }
}
