package io.millrace.proxy.net.tls.keys;

/** A file of TLS that cannot be used; the message says what is wrong with it, and neither names it nor quotes from it. */
public final class MaterialException extends Exception {

    public MaterialException(String message) {
        super(message);
    }

    public MaterialException(String message, Throwable cause) {
        super(message, cause);
    }
}
