package io.millrace.proxy.feature.acme;

import io.millrace.proxy.control.client.Harmless;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The attempts to order a certificate since the last success. An attempt counts as refused from its start, so a process
 * that dies during an order has already stored its wait. Times are on the wall clock.
 *
 * @param open whether the last attempt has not reported its outcome
 * @param refusals the attempts that the CA may count against its rate limits
 * @param retryAfterMillis what the CA has asked for
 */
@NullMarked
record OrderBackoff(
        int attempts,
        boolean open,
        int refusals,
        long nextMillis,
        long retryAfterMillis,
        @Nullable String error) {
    static final OrderBackoff NONE = new OrderBackoff(0, false, 0, 0, 0, null);

    /** Five attempts in the first hour, which is the limit of Let's Encrypt for failed validations. */
    private static final List<Duration> FIRST_WAITS =
            List.of(Duration.ofSeconds(15), Duration.ofMinutes(2), Duration.ofMinutes(10), Duration.ofMinutes(30));

    private static final int HOURLY_REFUSALS = 28;
    private static final long MAX_WAIT_MILLIS = TimeUnit.HOURS.toMillis(6);
    private static final long FIRST_UNREACHABLE_MILLIS = TimeUnit.SECONDS.toMillis(5);
    private static final long MAX_UNREACHABLE_MILLIS = TimeUnit.MINUTES.toMillis(15);
    private static final long MAX_RETRY_AFTER_MILLIS = TimeUnit.DAYS.toMillis(8);
    private static final int MAX_ERROR_LENGTH = 400;

    int failures() {
        return open ? attempts - 1 : attempts;
    }

    /**
     * When the next attempt may start. A time further away than any wait was set by a wrong clock, and does not count.
     */
    long dueMillis(long nowMillis) {
        return Math.max(
                nextMillis - nowMillis > 2 * MAX_WAIT_MILLIS ? 0 : nextMillis,
                retryAfterMillis - nowMillis > 2 * MAX_RETRY_AFTER_MILLIS ? 0 : retryAfterMillis);
    }

    OrderBackoff begun(long nowMillis, long longestMillis) {
        return new OrderBackoff(
                attempts + 1,
                true,
                refusals + 1,
                nowMillis + Math.min(refusalWait(refusals + 1), longestMillis),
                0,
                error);
    }

    OrderBackoff failed(OrderException failure, long nowMillis, long longestMillis) {
        long wait = failure.counted()
                ? refusalWait(Math.max(1, refusals))
                : Math.min(FIRST_UNREACHABLE_MILLIS << Math.min(Math.max(0, attempts - 1), 10), MAX_UNREACHABLE_MILLIS);

        return new OrderBackoff(
                Math.max(1, attempts),
                false,
                failure.counted() ? refusals : Math.max(0, refusals - 1),
                nowMillis + Math.min(wait, longestMillis),
                Math.min(failure.retryAfterMillis(), nowMillis + MAX_RETRY_AFTER_MILLIS),
                errorText(String.valueOf(failure.getMessage())));
    }

    /** The open attempt goes on, and no other starts before {@code untilMillis}. */
    OrderBackoff extended(long untilMillis, @Nullable String reason) {
        return new OrderBackoff(attempts, true, refusals, untilMillis, 0, reason == null ? error : errorText(reason));
    }

    private static String errorText(String message) {
        String text = Harmless.line(message);
        return text.substring(0, Math.min(text.length(), MAX_ERROR_LENGTH));
    }

    /** Without its own wait. What the CA has asked for still holds. */
    OrderBackoff hurried() {
        return new OrderBackoff(attempts, open, refusals, 0, retryAfterMillis, error);
    }

    OrderBackoff withoutError() {
        return new OrderBackoff(attempts, open, refusals, nextMillis, retryAfterMillis, null);
    }

    private static long refusalWait(int refusals) {
        if (refusals <= FIRST_WAITS.size()) {
            return FIRST_WAITS.get(refusals - 1).toMillis();
        }
        return refusals <= HOURLY_REFUSALS ? TimeUnit.HOURS.toMillis(1) : MAX_WAIT_MILLIS;
    }
}
