package io.millrace.healthcheck.probe;

import java.net.InetSocketAddress;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The choice between BoringSSL and the JDK's TLS for each server of a pool. Traffic and health checks share it.
 *
 * <p>Why: BoringSSL offers signatures only for RSA, P-256 and P-384 keys, and its Java binding cannot add others. A
 * server with another key ends the handshake without showing it, so only a second connection can find out.
 *
 * <p>Threading: any. Limits: {@link #MAX_SERVERS} addresses; then all are forgotten, and found again.
 */
@NullMarked
public final class TlsFallback {
    static final int MAX_SERVERS = 10_000;

    private static final int MAX_CAUSES = 20;
    private static final int MAX_CURVE_BITS = 384;

    /**
     * The failures that a key can cause: any alert to BoringSSL, because servers differ in which they send; BoringSSL's
     * own refusals; and an EdDSA signature in the chain, which Netty does not allow with BoringSSL.
     */
    private static final Pattern OF_KEY =
            Pattern.compile("_ALERT_|HANDSHAKE_FAILURE|WRONG_SIGNATURE_TYPE|BAD_ECC_CERT|signature algorithm: Ed");

    /** What makes one handshake. */
    public enum Choice {
        /** The program's usual provider. */
        USUAL,
        /** The JDK, after the usual provider has just failed. */
        JDK_TRIAL,
        /** The JDK, which this server needed the last time. */
        JDK
    }

    private final Set<InetSocketAddress> needJdk = ConcurrentHashMap.newKeySet();

    /** The choice for a new connection. */
    public Choice first(InetSocketAddress server) {
        return needJdk.contains(server) ? Choice.JDK : Choice.USUAL;
    }

    /** Takes a failed handshake, and returns the choice for another connection, or null. No choice comes twice. */
    public @Nullable Choice onFailure(Choice choice, InetSocketAddress server, Throwable failure) {
        if (choice != Choice.USUAL) {
            needJdk.remove(server);
            return choice == Choice.JDK ? Choice.USUAL : null;
        }
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
            if (OF_KEY.matcher(String.valueOf(cause.getMessage())).find()) {
                return Choice.JDK_TRIAL;
            }
            cause = cause.getCause();
        }
        return null;
    }

    /**
     * Takes a completed handshake.
     *
     * @throws SSLException if the server's key does not explain the JDK; pass it to {@link #onFailure}. Otherwise a
     *     forged alert, or a forged certificate shown to a check that does not verify, would take the post-quantum key
     *     exchange from a connection.
     */
    public void onSuccess(Choice choice, InetSocketAddress server, SSLSession session) throws SSLException {
        if (choice == Choice.USUAL) {
            return;
        }
        if (!needsJdk(session.getPeerCertificates())) {
            throw new SSLHandshakeException(
                    "the server refuses BoringSSL (expected: a key exchange group and a cipher that both support)");
        }
        if (needJdk.size() >= MAX_SERVERS) {
            needJdk.clear();
        }
        needJdk.add(server);
    }

    private static boolean needsJdk(Certificate[] chain) {
        return !boringSslAccepts(chain[0].getPublicKey())
                || Arrays.stream(chain)
                        .anyMatch(each -> each instanceof X509Certificate signed
                                && signed.getSigAlgName().startsWith("Ed"));
    }

    /** Whether BoringSSL lets a peer sign a handshake with this key. */
    public static boolean boringSslAccepts(PublicKey key) {
        return key instanceof ECKey onCurve
                ? onCurve.getParams().getCurve().getField().getFieldSize() <= MAX_CURVE_BITS
                : key.getAlgorithm().equals("RSA");
    }
}
