package io.millrace.proxy.feature.acme;

import org.jspecify.annotations.NullMarked;

/** Why a request to the CA has failed. */
@NullMarked
final class OrderException extends Exception {
    private static final long serialVersionUID = 1L;

    private final boolean counted;
    private final long retryAfterMillis;

    /**
     * @param counted whether the CA may count the attempt against a rate limit
     * @param retryAfterMillis the wall time of its {@code Retry-After}; 0 for none
     */
    OrderException(String message, boolean counted, long retryAfterMillis) {
        super(message);
        this.counted = counted;
        this.retryAfterMillis = retryAfterMillis;
    }

    boolean counted() {
        return counted;
    }

    long retryAfterMillis() {
        return retryAfterMillis;
    }
}
