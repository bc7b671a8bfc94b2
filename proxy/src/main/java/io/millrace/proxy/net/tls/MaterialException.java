package io.millrace.proxy.net.tls;

/** A file of TLS that cannot be used; the message says what is wrong with it, and neither names it nor quotes from it. */
final class MaterialException extends Exception {

    MaterialException(String message) {
        super(message);
    }

    MaterialException(String message, Throwable cause) {
        super(message, cause);
    }
}
