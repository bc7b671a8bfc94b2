package io.millrace.proxy.traffic.http;

import io.millrace.proxy.traffic.wire.FieldName;
import io.netty.buffer.ByteBuf;

/**
 * What a request is known by wherever it goes: its id, and its trace.
 *
 * <p>Threading: one worker. Why the trace is made late: where tracing is off, no connection has one.
 */
final class Marks {

    private final RequestId id = new RequestId();
    private Trace trace;
    private boolean traced;

    RequestId id() {
        return id;
    }

    /** The trace of the next request. */
    Trace newTrace() {
        if (trace == null) {
            trace = new Trace();
        }
        traced = true;
        return trace;
    }

    /** The next request has none. */
    void noTrace() {
        traced = false;
    }

    /** Null where tracing is off. */
    Trace traceOrNull() {
        return traced ? trace : null;
    }

    boolean replaces(FieldName name) {
        return traced && trace.replaces(name);
    }

    void writeTrace(ByteBuf out) {
        if (traced) {
            trace.write(out);
        }
    }
}
