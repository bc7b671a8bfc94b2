package io.millrace.proxy.traffic.wire;

import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The URL parameters that may be a signature, a token or a session ID: those with such a name, and those with a random
 * value, since a credential must be hard to guess. It allocates nothing.
 */
@NullMarked
public final class CredentialParameters {

    private static final byte[][] CREDENTIAL_ENDINGS = words(
            "auth credential expires hmac jwt key pass password pwd secret session sessionid sid sig signature ticket token");

    /** Versions, object IDs and click IDs are random too, and so are the file names in image URLs. */
    private static final byte[][] PUBLIC_NAMES =
            words("_ _ga _gl dpl fbclid gclid id msclkid q rev src url utm_campaign utm_content utm_id v ver version");

    /** Words and numbers have few changes between digits, lower and upper case. A 128-bit token has about 13. */
    private static final int RANDOM_CHANGES = 7;

    private CredentialParameters() {}

    private static byte[][] words(String text) {
        return Stream.of(text.split(" ")).map(Octets::ascii).toArray(byte[][]::new);
    }

    /** Whether the target, as it was received, has one in its query or behind a {@code ;} in its path. */
    public static boolean any(RequestHead head) {
        byte[] bytes = head.bytes();
        int end = head.targetEnd();
        int name = -1;
        int equals = -1;
        for (int at = head.pathStart(); at <= end; at++) {
            if (at == end || bytes[at] == '?' || bytes[at] == '&' || bytes[at] == ';') {
                if (name >= 0
                        && (equals > name ? isCredential(bytes, name, equals, at) : looksRandom(bytes, name, at))) {
                    return true;
                }
                name = at + 1;
            } else if (bytes[at] == '=' && equals < name) {
                equals = at;
            }
        }
        return false;
    }

    private static boolean isCredential(byte[] bytes, int name, int equals, int end) {
        for (byte[] ending : CREDENTIAL_ENDINGS) {
            if (Octets.equalAnyCase(ending, bytes, Math.max(name, equals - ending.length), equals)) {
                return true;
            }
        }
        boolean random = looksRandom(bytes, equals + 1, end);
        for (int i = 0; random && i < PUBLIC_NAMES.length; i++) {
            random = !Octets.equalAnyCase(PUBLIC_NAMES[i], bytes, name, equals);
        }
        return random;
    }

    private static boolean looksRandom(byte[] bytes, int from, int to) {
        int changes = 0;
        int previous = Character.UNASSIGNED;
        for (int at = from; at < to; at += bytes[at] == '%' ? 3 : 1) {
            int type = Character.isLetterOrDigit(bytes[at]) ? Character.getType(bytes[at]) : Character.UNASSIGNED;
            if (type != previous && type != Character.UNASSIGNED && previous != Character.UNASSIGNED) {
                changes++;
            }
            previous = type;
        }
        return changes >= RANDOM_CHANGES;
    }
}
