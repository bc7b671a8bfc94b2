package io.millrace.proxy.control;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.traffic.http.Tracing;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A part that has requests traced. */
@NullMarked
public interface TraceSource {

    /** How a listener traces its requests; null if it does not. */
    @Nullable
    Tracing tracing(Config config, String listener);
}
