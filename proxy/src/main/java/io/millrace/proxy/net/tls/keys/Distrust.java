package io.millrace.proxy.net.tls.keys;

import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CertificateRevokedException;
import java.util.List;
import java.util.stream.Stream;

/** Why a certificate is not trusted. */
public enum Distrust {
    EXPIRED,
    NOT_YET_VALID,
    REVOKED,
    /** No list says whether it was revoked. */
    NOT_LISTED,
    /** No trusted authority has issued it. */
    STRANGE,
    /** It is for other names. */
    MISNAMED,
    OTHER;

    private static final int MAX_DEPTH = 20;

    /** Null for a failure that has nothing to do with trust. */
    public static Distrust ofOrNull(Throwable cause) {
        List<Throwable> causes = Stream.iterate(cause, at -> at != null, Throwable::getCause)
                .limit(MAX_DEPTH)
                .toList();
        CertPathValidatorException path = firstOrNull(causes, CertPathValidatorException.class);
        if (firstOrNull(causes, CertificateExpiredException.class) != null || has(path, BasicReason.EXPIRED)) {
            return EXPIRED;
        }
        if (firstOrNull(causes, CertificateNotYetValidException.class) != null
                || has(path, BasicReason.NOT_YET_VALID)) {
            return NOT_YET_VALID;
        }
        if (firstOrNull(causes, CertificateRevokedException.class) != null || has(path, BasicReason.REVOKED)) {
            return REVOKED;
        }
        if (has(path, BasicReason.UNDETERMINED_REVOCATION_STATUS)) {
            return NOT_LISTED;
        }
        if (path != null || firstOrNull(causes, CertPathBuilderException.class) != null) {
            return STRANGE;
        }
        if (firstOrNull(causes, CertificateException.class) == null) {
            return null;
        }
        return isOfName(causes.get(causes.size() - 1)) ? MISNAMED : OTHER;
    }

    /** The JDK tells of names in these words, and in no type. */
    private static boolean isOfName(Throwable innermost) {
        String text = String.valueOf(innermost.getMessage());
        return text.contains("subject alternative") || text.contains("No name matching");
    }

    private static boolean has(CertPathValidatorException path, BasicReason reason) {
        return path != null && path.getReason() == reason;
    }

    private static <T extends Throwable> T firstOrNull(List<Throwable> causes, Class<T> type) {
        return causes.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElse(null);
    }
}
