package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.keys.Distrust;
import java.util.regex.Pattern;

/** Why a handshake failed, in words for who runs the node. */
public final class HandshakeProblem {

    /** What BoringSSL puts before its reasons, which says nothing to who reads a log. */
    private static final Pattern BORINGSSL = Pattern.compile("^error:[0-9a-f]+:SSL routines:OPENSSL_internal:");

    private static final int MAX_TEXT = 200;
    private static final int MAX_DEPTH = 20;

    private HandshakeProblem() {}

    /**
     * One line about a handshake with an endpoint that failed.
     *
     * @param expectedName what its certificate had to be for
     */
    public static String ofEndpoint(String address, String expectedName, Throwable cause) {
        Distrust distrust = Distrust.ofOrNull(cause);
        return distrust == null
                ? "no TLS with " + address + ": " + text(innermost(cause))
                : "the certificate of " + address + " is not trusted: " + words(distrust, expectedName, cause);
    }

    /** One line about a handshake with a client that failed. */
    public static String ofClient(Throwable cause) {
        Distrust distrust = Distrust.ofOrNull(cause);
        if (distrust != null) {
            return "the client's certificate is not trusted: " + words(distrust, "", cause);
        }
        String reason = text(innermost(cause));
        return reason.contains("PEER_DID_NOT_RETURN_A_CERTIFICATE") ? ClientKeys.NO_CERTIFICATE : reason;
    }

    private static String words(Distrust distrust, String expectedName, Throwable cause) {
        return switch (distrust) {
            case EXPIRED -> "it has expired";
            case NOT_YET_VALID -> "it is not valid yet";
            case REVOKED -> "it has been revoked";
            case NOT_LISTED -> "no list says whether it has been revoked";
            case STRANGE -> "no trusted authority has issued it";
            case MISNAMED -> "it is not for the name " + expectedName;
            case OTHER -> text(innermost(cause));
        };
    }

    private static Throwable innermost(Throwable cause) {
        Throwable at = cause;
        for (int depth = 0; at.getCause() != null && depth < MAX_DEPTH; depth++) {
            at = at.getCause();
        }
        return at;
    }

    /** In one line, and bounded: parts of it may come from the peer. */
    private static String text(Throwable cause) {
        String text = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
        String reason = BORINGSSL.matcher(text).replaceFirst("");
        String line = reason.replaceAll("[^\\x20-\\x7e]", " ").strip();
        return line.length() > MAX_TEXT ? line.substring(0, MAX_TEXT) + "…" : line;
    }
}
