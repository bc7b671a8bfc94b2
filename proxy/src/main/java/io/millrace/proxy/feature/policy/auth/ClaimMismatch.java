package io.millrace.proxy.feature.policy.auth;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Notices an issuer or audience that no token has matched. A node that starts with such a mistake has no earlier traffic
 * to compare its refusals with. Threading: any thread.
 */
@NullMarked
final class ClaimMismatch {
    private static final int MIN_REFUSALS = 10;
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final TokenRules rules;
    private final LongSupplier clock;
    private final AtomicLong refusals = new AtomicLong();
    private volatile boolean matched;
    private volatile boolean wrongIssuer;
    private volatile long lastNanos;

    ClaimMismatch(TokenRules rules, LongSupplier clock) {
        this.rules = rules;
        this.clock = clock;
    }

    void onAdmitted() {
        // Workers must not write a shared field for each request.
        if (!matched) {
            matched = true;
        }
    }

    void onRefused(TokenRefusal refusal) {
        if (!matched && (refusal == TokenRefusal.ISSUER || refusal == TokenRefusal.AUDIENCE)) {
            wrongIssuer = refusal == TokenRefusal.ISSUER;
            lastNanos = clock.getAsLong();
            refusals.incrementAndGet();
        }
    }

    /** The key and its value, while tokens keep failing on it; else null. */
    @Nullable
    String unmatched() {
        if (matched || refusals.get() < MIN_REFUSALS || clock.getAsLong() - lastNanos > QUIET_NANOS) {
            return null;
        }
        return wrongIssuer
                ? "issuer " + String.join(", ", rules.issuers())
                : "audience " + String.join(", ", rules.audiences());
    }
}
