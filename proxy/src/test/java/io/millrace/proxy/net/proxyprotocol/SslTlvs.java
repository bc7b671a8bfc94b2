package io.millrace.proxy.net.proxyprotocol;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Reads the TLS extension of a PROXY header, as a backend would. */
public final class SslTlvs {
    private SslTlvs() {}

    /** The text of a nested extension; null if there is none. */
    public static @Nullable String textOrNull(byte[] value, int type) {
        ByteBuffer in = ByteBuffer.wrap(value).position(5);
        while (in.hasRemaining()) {
            byte found = in.get();
            byte[] text = new byte[in.getChar()];
            in.get(text);
            if (found == type) {
                return new String(text, StandardCharsets.UTF_8);
            }
        }
        return null;
    }
}
