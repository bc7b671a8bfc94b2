package io.millrace.proxy.backend.session;

import io.millrace.proxy.config.value.Sha256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;

/**
 * The secret under which the nodes of a cluster hash the values that clients are recognised by, in two halves.
 *
 * <p>Threading: immutable.
 */
public record HashSecret(long first, long second) {

    private static final String PURPOSE = "millrace sessions 1\n";

    /** One that nobody else has. */
    public static HashSecret random() {
        SecureRandom random = new SecureRandom();
        return new HashSecret(random.nextLong(), random.nextLong());
    }

    /** The number of an authority, by its certificates. Who does not know them cannot tell it. */
    public static long numberOf(byte[] authority) {
        return ByteBuffer.wrap(Sha256.of(authority)).getLong();
    }

    /**
     * The one that all nodes have whose cluster has the same name and began with the same authority, told by its number.
     *
     * <p>Why: no operator has to make a secret. Who knows the authority's certificate can compute it, so it keeps values from strangers
     * and from those who see the tables only, not from members.
     */
    public static HashSecret of(String cluster, long authority) {
        ByteBuffer result =
                ByteBuffer.wrap(Sha256.of((PURPOSE + cluster + '\n' + authority).getBytes(StandardCharsets.UTF_8)));
        return new HashSecret(result.getLong(), result.getLong());
    }

    @Override
    public String toString() {
        return "HashSecret";
    }
}
