package io.millrace.proxy.feature.plugin;

import io.millrace.proxy.config.schema.Refused;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Why a call of a plug-in gave no result. The message is one printable line. */
@NullMarked
final class PluginFailure extends Exception {
    private static final int MAX_CHARACTERS = 500;

    enum Reason {
        EXCEPTION,
        TIMEOUT,
        BUSY
    }

    final Reason reason;

    private PluginFailure(Reason reason, String message, @Nullable Throwable cause) {
        super(oneLine(message), cause, false, false);
        this.reason = reason;
    }

    static String oneLine(String text) {
        return Refused.printable(text.length() > MAX_CHARACTERS ? text.substring(0, MAX_CHARACTERS) + "..." : text);
    }

    static PluginFailure of(Throwable thrown) {
        if (thrown instanceof PluginFailure failure) {
            return failure;
        }
        boolean wrapped = thrown instanceof ExecutionException || thrown instanceof CompletionException;
        Throwable cause = wrapped ? Objects.requireNonNullElse(thrown.getCause(), thrown) : thrown;
        boolean explained =
                cause.getClass() == IllegalArgumentException.class || cause instanceof InstanceContext.BadSetting;
        String text = explained && cause.getMessage() != null ? cause.getMessage() : cause.toString();
        return new PluginFailure(
                Reason.EXCEPTION, cause.getCause() == null ? text : text + ", caused by " + cause.getCause(), cause);
    }

    static PluginFailure timeout(Duration after) {
        return new PluginFailure(Reason.TIMEOUT, "no result within " + after.toMillis() + " ms", null);
    }

    static PluginFailure busy() {
        return new PluginFailure(Reason.BUSY, "all its threads are busy and its queue is full", null);
    }
}
