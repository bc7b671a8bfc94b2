package io.millrace.proxy.feature.acme;

import java.security.cert.X509Certificate;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What is public about a certificate. Times are on the wall clock.
 *
 * @param obtainedMillis later than that of the certificate which it replaced
 */
@NullMarked
record Issued(String fingerprint, long notBeforeMillis, long notAfterMillis, long obtainedMillis, String orderedBy) {
    static Issued of(X509Certificate leaf, long obtainedMillis, String orderedBy) {
        return new Issued(
                AcmeKeys.fingerprint(leaf),
                leaf.getNotBefore().toInstant().toEpochMilli(),
                leaf.getNotAfter().toInstant().toEpochMilli(),
                obtainedMillis,
                orderedBy);
    }

    long lifetimeMillis() {
        return notAfterMillis - notBeforeMillis;
    }

    boolean validAt(long nowMillis) {
        return nowMillis < notAfterMillis;
    }

    /** The same order on all nodes: a valid certificate before an expired one, then the later one. */
    boolean supersedes(@Nullable Issued other, long nowMillis) {
        Comparator<Issued> order = Comparator.<Issued, Boolean>comparing(each -> each.validAt(nowMillis))
                .thenComparingLong(Issued::obtainedMillis)
                .thenComparing(Issued::fingerprint);
        return other == null || order.compare(this, other) > 0;
    }
}
