package io.millrace.proxy.net.tls.keys;

import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslProvider;

/** What does the cryptography of TLS: BoringSSL, or the JDK where BoringSSL's native part cannot be loaded. */
public enum Provider {
    BORINGSSL(SslProvider.OPENSSL_REFCNT),

    /** Several times the processor time; no stapled OCSP; tickets do not outlive a change of certificates. */
    JDK(SslProvider.JDK);

    /** Takes the JDK where BoringSSL works, too: for tests, and to tell whose problem something is. */
    static final String PROPERTY = "millrace.tls.provider";

    private final SslProvider netty;

    Provider(SslProvider netty) {
        this.netty = netty;
    }

    public SslProvider netty() {
        return netty;
    }

    /** The best that works on this machine, unless the system property {@value #PROPERTY} is {@code jdk}. */
    public static Provider choose() {
        return OpenSsl.isAvailable() && !isJdkForced() ? BORINGSSL : JDK;
    }

    private static boolean isJdkForced() {
        return "jdk".equals(System.getProperty(PROPERTY));
    }

    /** Why it is not BoringSSL; null when that works. */
    public static String unavailabilityOrNull() {
        if (isJdkForced()) {
            return PROPERTY + " is jdk";
        }
        Throwable cause = OpenSsl.unavailabilityCause();
        return cause == null ? null : cause.toString();
    }
}
