package io.millrace.proxy.feature.otlp;

import io.opentelemetry.sdk.common.CompletableResultCode;
import java.util.function.Predicate;

/** What a collector is told. Threading: one thread. */
interface Export {

    /**
     * Tells what there is, with no request if there is nothing. Returns whether the collector has taken it.
     *
     * @param succeeds called for each request: waits for its result and returns whether it succeeded
     */
    boolean tell(Predicate<CompletableResultCode> succeeds);

    /** Takes back a call that is under way, and makes no more. Threading: any thread. */
    void close();
}
