package io.millrace.healthcheck.alarm;

import io.millrace.healthcheck.http.EnvironmentProxy;
import java.util.function.Consumer;

/** A way to call somebody. Threading: the thread of {@link Alarms}; answers come on any thread. */
interface Calling {

    /** How a call ended. {@code why} is for the log; it never holds the URL, whose path often is a secret. */
    record Answer(boolean taken, boolean worthRetry, String why, long retryAfterNanos) {
        static final Answer TAKEN = new Answer(true, false, "");

        Answer(boolean taken, boolean worthRetry, String why) {
            this(taken, worthRetry, why, 0);
        }

        static Answer later(String why) {
            return new Answer(false, true, why);
        }

        /** Makes the call after a failure wait at least this long. */
        Answer waiting(long nanos) {
            return taken ? this : new Answer(false, worthRetry, why, Math.max(retryAfterNanos, nanos));
        }

        /** Adds the outgoing proxy of a webhook to the reason for a failure. */
        Answer namingProxy(Alarm.Call call) {
            return !taken && call instanceof Alarm.Call.Webhook webhook
                    ? new Answer(false, worthRetry, why + EnvironmentProxy.describe(webhook.url()), retryAfterNanos)
                    : this;
        }

        static Answer never(String why) {
            return new Answer(false, false, why);
        }
    }

    /**
     * Calls, and waits for nothing.
     *
     * @param answer told at most once; a call that was ended may still tell
     * @return what ends the call before its time: connections are closed, programs are killed
     */
    Runnable call(Message message, Consumer<Answer> answer);

    /** The pause that the receiver needs between two calls. */
    default long pauseNanos() {
        return 0;
    }
}
