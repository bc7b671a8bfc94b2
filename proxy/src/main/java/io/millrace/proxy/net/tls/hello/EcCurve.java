package io.millrace.proxy.net.tls.hello;

import java.security.PrivateKey;
import java.security.interfaces.ECKey;
import java.util.Set;

/**
 * The curve of an ECDSA key, by which a client may take its certificate or not.
 *
 * <p>Spec: RFC 8446, sections 4.2.3 and 4.2.7.
 */
public enum EcCurve {
    P256(256, 0x0403, 23),
    P384(384, 0x0503, 24),
    P521(521, 0x0603, 25);

    /** Of a client that takes whatever there is. */
    public static final Set<EcCurve> ALL = Set.of(values());

    private final int bits;
    private final int signature;
    private final int group;

    EcCurve(int bits, int signature, int group) {
        this.bits = bits;
        this.signature = signature;
        this.group = group;
    }

    /** The number of the signatures of its keys: from TLS 1.3 on of these alone, before that of all keys with the same hash. */
    int signature() {
        return signature;
    }

    /** Its number among the groups that a client supports. */
    int group() {
        return group;
    }

    /** The curve of a key that can sign; null for one that is not on any, as those of RSA. */
    public static EcCurve ofOrNull(PrivateKey key) {
        if (!(key instanceof ECKey onCurve)) {
            return null;
        }
        int size = onCurve.getParams().getCurve().getField().getFieldSize();
        for (EcCurve curve : values()) {
            if (curve.bits == size) {
                return curve;
            }
        }
        throw new IllegalArgumentException(
                "a key on a curve of " + size + " bits (expected: one that the JDK signs with)");
    }
}
