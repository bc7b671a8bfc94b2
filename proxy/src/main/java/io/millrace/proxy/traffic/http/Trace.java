package io.millrace.proxy.traffic.http;

import io.millrace.proxy.stats.trace.Span;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.wire.FieldName;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.TraceParent;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/**
 * The trace that a request belongs to: the one that it came with, or one that begins here.
 *
 * <p>The field that it came with is passed on as it is, unless this request is a span of its own: then the endpoint is told of that one as its
 * caller. One that is malformed, or there twice, is replaced, and what the client has said in {@code tracestate} goes with it.
 *
 * <p>Threading: one worker. Limits: a span has as much of each text as an access log, {@link AccessRecord#MAX_TEXT_BYTES}. Spec: W3C Trace Context,
 * sections 3.2 and 4.
 */
final class Trace {

    private static final byte[] NAME = FieldLines.ascii("traceparent: ");

    /** The longest that {@link #write} writes. */
    static final int FIELD_BYTES = NAME.length + TraceParent.LENGTH + 2;

    private final TraceParent parent = new TraceParent();
    private final byte[] text = new byte[TraceParent.LENGTH];
    private boolean begunHere;
    private long caller;

    /** Null where nobody wants to have it. */
    private Span.Request spanned;

    /**
     * Begins with a request.
     *
     * @param believed whether the client decides which traces are recorded; of the traces of others this node's own share is
     */
    void begin(RequestHead head, Tracing tracing, boolean believed, SplittableRandom random) {
        int field = onlyFieldOrNone(head);
        begunHere = field < 0 || !parent.read(head.bytes(), head.valueStart(field), head.valueEnd(field));
        caller = begunHere ? 0 : parent.span();
        if (begunHere) {
            parent.renew(random.nextLong(), random.nextLong() | 1, tracing.samples(random));
        }
        boolean wanted =
                tracing.spansOrNull() != null && parent.sampled() && (begunHere || believed || tracing.samples(random));
        spanned = wanted ? request(tracing.listener(), head) : null;
        if (writesField()) {
            parent.span(random.nextLong() | 1);
            parent.write(text);
        }
    }

    private static int onlyFieldOrNone(RequestHead head) {
        int found = -1;
        for (int field = 0; field < head.fieldCount(); field++) {
            if (head.kind(field) == FieldName.TRACEPARENT) {
                if (found >= 0) {
                    return -1;
                }
                found = field;
            }
        }
        return found;
    }

    private static Span.Request request(String listener, RequestHead head) {
        return new Span.Request(
                listener,
                text(head, head.methodStart(), head.methodEnd()),
                text(head, head.hostStart(), head.hostEnd()),
                text(head, head.pathStart(), head.pathEnd()));
    }

    private static String text(RequestHead head, int from, int to) {
        return new String(
                head.bytes(), from, Math.min(to - from, AccessRecord.MAX_TEXT_BYTES), StandardCharsets.ISO_8859_1);
    }

    /** Whether the endpoint is told something else than the client has said. */
    boolean writesField() {
        return begunHere || spanned != null;
    }

    /** Whether a field of the client's is left out. */
    boolean replaces(FieldName name) {
        return name == FieldName.TRACEPARENT && writesField() || name == FieldName.TRACESTATE && begunHere;
    }

    /** Writes the line of the field, where there is one to write. */
    void write(ByteBuf out) {
        if (writesField()) {
            out.writeBytes(NAME).writeBytes(text);
            FieldLines.endLine(out);
        }
    }

    /** The value of the field that is written. Ownership: shared, until the next {@link #begin}. */
    byte[] text() {
        return text;
    }

    /** What its span is of; null where there is none. */
    Span.Request spannedOrNull() {
        return spanned;
    }

    Span.Ids ids() {
        return new Span.Ids(parent.traceHigh(), parent.traceLow(), parent.span(), caller);
    }
}
