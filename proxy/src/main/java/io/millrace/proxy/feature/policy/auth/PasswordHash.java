package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.US_ASCII;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import io.millrace.proxy.config.ConfigText;
import java.security.MessageDigest;
import java.util.regex.Pattern;
import org.apache.commons.codec.digest.Crypt;
import org.apache.commons.codec.digest.Md5Crypt;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A salted password hash of an htpasswd file: bcrypt, Apache MD5 (apr1), SHA-256 crypt or SHA-512 crypt. */
@NullMarked
record PasswordHash(String text) {

    /** The limits on cost and rounds keep one verification within seconds. */
    private static final Pattern SUPPORTED = Pattern.compile(("\\$2[aby]\\$(?:0[4-9]|1[0-7])\\$C{53}"
                    + "|\\$(?:apr)?1\\$C{1,8}\\$C{22}"
                    + "|\\$5\\$(?:rounds=[1-9][0-9]{3,5}\\$)?C{1,16}\\$C{43}"
                    + "|\\$6\\$(?:rounds=[1-9][0-9]{3,5}\\$)?C{1,16}\\$C{86}")
            .replace("C", "[./0-9A-Za-z]"));

    static @Nullable PasswordHash parse(String text) {
        return SUPPORTED.matcher(text).matches() ? new PasswordHash(text) : null;
    }

    /** Whether it takes longer to verify than the hashes that htpasswd writes by default. */
    boolean isCostly() {
        return text.startsWith("$2") ? Integer.parseInt(text.substring(4, 6)) > 5 : text.contains("$rounds=");
    }

    /** Slow on purpose; never call it on an event loop. */
    public boolean matches(byte[] password) {
        byte[] expected = text.getBytes(US_ASCII);
        if (text.startsWith("$2")) {
            // As in htpasswd, only the first 72 bytes count.
            return BCrypt.verifyer(BCrypt.Version.VERSION_2Y, LongPasswordStrategies.none())
                    .verify(password, expected)
                    .verified;
        }
        // These functions erase their argument.
        byte[] copy = password.clone();
        String computed = text.startsWith("$apr1$") ? Md5Crypt.apr1Crypt(copy, text) : Crypt.crypt(copy, text);
        return MessageDigest.isEqual(computed.getBytes(US_ASCII), expected);
    }

    @Override
    public String toString() {
        return ConfigText.HIDDEN;
    }
}
