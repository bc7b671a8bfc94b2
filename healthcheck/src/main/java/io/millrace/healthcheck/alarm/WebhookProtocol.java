package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.alarm.Calling.Answer;
import java.net.URI;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What one kind of webhook receiver expects and how it reports failure. The defaults suit a receiver that uses only
 * the HTTP status.
 *
 * <p>Why: a failure never quotes the response body, because error pages often repeat the URL or a header.
 */
@NullMarked
interface WebhookProtocol {

    /** The request body, in JSON. */
    String body(Message message);

    /** The URL for one call. */
    default URI url(URI configured) {
        return configured;
    }

    /** The URL to try if nothing at {@link #url} accepts a POST; null for none. */
    default @Nullable URI fallbackUrl(URI configured) {
        return null;
    }

    /** How much of the response body {@link #judge} needs. */
    default int responseBytes(int status) {
        return 0;
    }

    /** The pause between two calls that keeps an alarm within the receiver's rate limit. */
    default long pauseNanos() {
        return 0;
    }

    default Answer judge(int status, String body) {
        return byStatus(status);
    }

    /** Success for 2xx. Only 5xx, 408 and 429 are worth a retry. */
    static Answer byStatus(int status) {
        if (status >= 200 && status <= 299) {
            return Answer.TAKEN;
        }
        return new Answer(false, status >= 500 || status == 429 || status == 408, "status " + status);
    }
}
