package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.loop.WallClock;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.Date;
import java.util.List;

/**
 * How long what a file says is good.
 *
 * @param subject whose it is, in one line of ASCII
 */
public record Lifetime(Of of, String file, String subject, Instant begin, Instant end) {

    /** What ends. */
    public enum Of {
        CERTIFICATE,
        /** A list of revoked certificates; with its end, all certificates of its authority are refused. */
        CRL
    }

    /** That of the certificate which ends first, of all that are shown: without any of them some clients find no way to their authority. */
    static Lifetime ofChain(FileRef file, List<X509Certificate> chain) {
        return chain.stream()
                .map(certificate -> new Lifetime(
                        Of.CERTIFICATE,
                        file.toString(),
                        ClientCertificate.name(certificate.getSubjectX500Principal()),
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant()))
                .min(Comparator.comparing(Lifetime::end))
                .orElseThrow();
    }

    /** That of the list which ends first, of all in a file. */
    public static Lifetime of(FileRef file, Collection<X509CRL> lists) {
        return lists.stream()
                .map(list -> new Lifetime(
                        Of.CRL,
                        file.toString(),
                        ClientCertificate.name(list.getIssuerX500Principal()),
                        list.getThisUpdate().toInstant(),
                        end(list)))
                .min(Comparator.comparing(Lifetime::end))
                .orElseThrow();
    }

    /** The JDK takes no list that does not say when the next one comes. */
    static Instant end(X509CRL list) {
        Date next = list.getNextUpdate();
        return (next == null ? list.getThisUpdate() : next).toInstant();
    }

    /** Seconds until its end; negative after it. */
    public long secondsLeft() {
        return Duration.between(WallClock.source().instant(), end).toSeconds();
    }
}
