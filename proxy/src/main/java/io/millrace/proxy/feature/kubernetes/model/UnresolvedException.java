package io.millrace.proxy.feature.kubernetes.model;

import org.jspecify.annotations.NullMarked;

/** A reference to a Service or Secret that cannot be used. */
@NullMarked
public final class UnresolvedException extends Exception {

    /** The reason for a backend that exists, but whose BackendTLSPolicy cannot be applied. */
    public static final String UNUSABLE_POLICY = "UnusablePolicy";

    private final String reason;

    public UnresolvedException(String reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
    }

    /** The reason of the Gateway API's condition ResolvedRefs. */
    public String reason() {
        return reason;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
