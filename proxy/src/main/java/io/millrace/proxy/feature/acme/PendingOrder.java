package io.millrace.proxy.feature.acme;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * An order whose name is validated, with the key of its certificate. The node stores it before the CA sees the key, and
 * never sends it to a peer. Times are on the wall clock.
 *
 * @param attempt its number in the name's {@link OrderBackoff}
 * @param pollMillis when to ask the CA next
 */
@NullMarked
record PendingOrder(String url, String privateKey, String publicKey, int attempt, long createdMillis, long pollMillis) {
    static final long MAX_PAUSE_MILLIS = TimeUnit.HOURS.toMillis(1);
    private static final long MIN_PAUSE_MILLIS = 250;
    private static final long MAX_OWN_PAUSE_MILLIS = TimeUnit.MINUTES.toMillis(1);

    static PendingOrder withNewKey(String url, int attempt, long nowMillis) {
        KeyPair key = AcmeKeys.generate();
        return new PendingOrder(
                url,
                AcmeKeys.base64(key.getPrivate().getEncoded()),
                AcmeKeys.base64(key.getPublic().getEncoded()),
                attempt,
                nowMillis,
                nowMillis);
    }

    KeyPair key() throws GeneralSecurityException {
        return AcmeKeys.pair(publicKey, privateKey);
    }

    /** A failure, a later attempt of any node, or an operator's request for a new order ends it. */
    boolean belongsTo(OrderBackoff backoff) {
        return backoff.open() && backoff.attempts() == attempt && backoff.nextMillis() != 0;
    }

    /** A time further away than any pause was set by a wrong clock. */
    boolean dueAt(long nowMillis) {
        return pollMillis <= nowMillis || pollMillis - nowMillis > 2 * MAX_PAUSE_MILLIS;
    }

    /** The pause grows with the order's age, unless the CA asks for a longer one. */
    PendingOrder postponed(long retryAfterMillis, long nowMillis) {
        long ownMillis = Math.max(MIN_PAUSE_MILLIS, Math.min((nowMillis - createdMillis) / 4, MAX_OWN_PAUSE_MILLIS));
        long pauseMillis = Math.max(ownMillis, Math.min(retryAfterMillis - nowMillis, MAX_PAUSE_MILLIS));
        return new PendingOrder(url, privateKey, publicKey, attempt, createdMillis, nowMillis + pauseMillis);
    }

    @Override
    public String toString() {
        return "PendingOrder";
    }
}
