package io.millrace.proxy.backend.session;

import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.keys.Loading;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Secrets with which tokens are made: the first for those that are given out, every one for those that come back.
 *
 * <p>So a secret is changed by putting a new one in front, on all nodes, and by taking the old one away when cookies that it made are no
 * longer worth anything.
 *
 * <p>Threading: immutable. Limits: {@value #MOST} secrets of {@value #SHORTEST} to {@value #LONGEST} characters.
 * <br>Errors: no message has anything of a secret in it.
 */
public final class Secrets {

    /** How many there may be, 8: two would do for a change of one, and each costs a token for each endpoint. */
    static final int MOST = 8;

    /** The shortest, 32 characters: as hexadecimal digits, 128 bits. */
    static final int SHORTEST = 32;

    static final int LONGEST = 1024;

    private static final String ALGORITHM = "HmacSHA256";

    /** What else might be made with the same secret one day begins in another way. */
    private static final String PURPOSE = "millrace affinity 1";

    private final List<SecretKeySpec> keys;

    private Secrets(List<SecretKeySpec> keys) {
        this.keys = List.copyOf(keys);
    }

    /** One secret that nobody knows. */
    public static Secrets random() {
        byte[] secret = new byte[32];
        new SecureRandom().nextBytes(secret);
        return of(List.of(secret));
    }

    /** Generated secrets, of which the first signs. The caller limits their number. */
    public static Secrets of(List<byte[]> secrets) {
        return new Secrets(secrets.stream()
                .map(secret -> new SecretKeySpec(secret, ALGORITHM))
                .toList());
    }

    /** The secret that signs new cookies. */
    public byte[] first() {
        return keys.get(0).getEncoded();
    }

    /** The secrets in a text, one a line; empty lines and those that begin with # count for nothing. Errors: IllegalArgumentException. */
    static Secrets of(String text) {
        List<SecretKeySpec> keys = new ArrayList<>();
        for (String line : text.lines().map(String::strip).toList()) {
            if (!line.isEmpty() && line.charAt(0) != '#') {
                expect(
                        line.length() >= SHORTEST && line.length() <= LONGEST,
                        "one has " + line.length() + " characters (expected: " + SHORTEST + " to " + LONGEST + ")");
                keys.add(new SecretKeySpec(line.getBytes(StandardCharsets.UTF_8), ALGORITHM));
            }
        }
        expect(
                !keys.isEmpty() && keys.size() <= MOST,
                keys.size() + " secrets (expected: 1 to " + MOST + ", one a line)");
        return new Secrets(keys);
    }

    private static void expect(boolean fine, String problem) {
        if (!fine) {
            throw new IllegalArgumentException(problem);
        }
    }

    /** The secrets in a file; null when there is a problem with it, which {@code loading} has then. */
    public static Secrets loadOrNull(FileRef file, Loading loading) {
        byte[] text = loading.readOrNull(file);
        if (text == null) {
            return null;
        }
        loading.warnOfReaders(file, "secrets of cookies");
        try {
            return of(new String(text, StandardCharsets.UTF_8));
        } catch (IllegalArgumentException e) {
            loading.refuse(file, file + ": " + e.getMessage());
            return null;
        }
    }

    int count() {
        return keys.size();
    }

    /** The first 128 bits of the code that a secret gives to an endpoint of a pool. */
    ByteBuffer code(int secret, String pool, String endpoint) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(keys.get(secret));
            String named = PURPOSE + '\n' + pool + '\n' + endpoint;
            return ByteBuffer.wrap(mac.doFinal(named.getBytes(StandardCharsets.UTF_8)), 0, 16)
                    .slice();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(ALGORITHM + " is part of every JDK", e);
        }
    }
}
