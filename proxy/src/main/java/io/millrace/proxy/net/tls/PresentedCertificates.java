package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.keys.ClientCertificate;
import io.millrace.proxy.net.tls.keys.Distrust;
import io.millrace.proxy.net.tls.keys.MaterialException;
import io.millrace.proxy.net.tls.keys.UntrustedPem;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a client has sent when it was asked for a certificate. It has the key of the first, but none is trusted before
 * {@link #verify}.
 *
 * <p>Threading: the connection's worker.
 */
@NullMarked
public final class PresentedCertificates {
    public static final PresentedCertificates NONE = new PresentedCertificates(List.of(), 0);

    /** A parsed certificate and its header, for each byte of its encoding. */
    private static final int HELD_PER_BYTE = 6;

    private final List<X509Certificate> sent;
    private final int encodedBytes;
    private final String subject;
    private final String issuer;
    private @Nullable String escapedPem;
    private @Nullable Object verifiedBy;
    private int verifiedDepth;
    private @Nullable Distrust problem;

    /** @param encodedBytes 0 if something else holds the certificates */
    PresentedCertificates(List<X509Certificate> sent, int encodedBytes) {
        this.sent = sent;
        this.encodedBytes = encodedBytes;
        subject = sent.isEmpty() ? "" : ClientCertificate.name(sent.getFirst().getSubjectX500Principal());
        issuer = sent.isEmpty() ? "" : ClientCertificate.name(sent.getFirst().getIssuerX500Principal());
    }

    static PresentedCertificates of(SSLSession session) throws SSLException {
        try {
            List<X509Certificate> sent = new ArrayList<>();
            int bytes = 0;
            // Netty parses them only when they are used, and then fails with an unchecked exception.
            for (Certificate each : session.getPeerCertificates()) {
                byte[] der = each.getEncoded();
                sent.add(UntrustedPem.certificate(der));
                bytes += der.length;
            }
            return new PresentedCertificates(sent, bytes);
        } catch (SSLPeerUnverifiedException sentNone) {
            return NONE;
        } catch (MaterialException | CertificateEncodingException e) {
            throw new SSLException("a certificate of the client is malformed");
        }
    }

    public boolean isEmpty() {
        return sent.isEmpty();
    }

    /** Why these CAs refuse the client, which must have sent a certificate; null if they do not. The last result is reused. */
    public @Nullable Distrust verify(ClientCas cas, int depth) {
        if (!cas.version.equals(verifiedBy) || depth != verifiedDepth) {
            problem = cas.verify(sent, depth, WallClock.source().instant());
            verifiedBy = cas.version;
            verifiedDepth = depth;
        }
        return problem;
    }

    /** As in RFC 4514; empty without a certificate. */
    public String subject() {
        return subject;
    }

    public String issuer() {
        return issuer;
    }

    public String escapedPem() {
        if (escapedPem == null) {
            escapedPem = ClientCertificate.escapedPem(sent.getFirst());
        }
        return escapedPem;
    }

    public int heldBytes() {
        return HELD_PER_BYTE * encodedBytes;
    }
}
