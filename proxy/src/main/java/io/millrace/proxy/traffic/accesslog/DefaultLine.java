package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.stats.tally.Course;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes the default format of HTTP listeners, after its time, without interpreting the steps of a {@link LineFormat}. The result is the
 * same; a line that needs an escape is left to the steps.
 *
 * <p>Threading: one worker.
 */
@NullMarked
final class DefaultLine {

    /** More than the keys, the numbers and this program's own words take. */
    private static final int FIXED_BYTES = 1536;

    private static final int REQUEST_ID_SLOT = AccessRecord.FIRST_FIELD;
    private static final int TRACEPARENT_SLOT = REQUEST_ID_SLOT + 1;
    private static final int USER_AGENT_SLOT = REQUEST_ID_SLOT + 2;
    private static final int REFERER_SLOT = REQUEST_ID_SLOT + 3;

    private static final FixedText NULL = new FixedText("null");
    private static final FixedText LISTENER = key("listener");
    private static final FixedText PROTOCOL = key("protocol");
    private static final FixedText CLIENT = key("client");
    private static final FixedText CLIENT_PORT = key("client_port");
    private static final FixedText METHOD = key("method");
    private static final FixedText HOST = key("host");
    private static final FixedText TARGET = key("target");
    private static final FixedText STATUS = key("status");
    private static final FixedText BYTES_IN = key("bytes_in");
    private static final FixedText BYTES_OUT = key("bytes_out");
    private static final FixedText POOL = key("pool");
    private static final FixedText ZONE = key("zone");
    private static final FixedText TIER = key("tier");
    private static final FixedText ENDPOINT = key("endpoint");
    private static final FixedText AFFINITY = key("affinity");
    private static final FixedText RETRIES = key("retries");
    private static final FixedText ENDED = key("ended");
    private static final FixedText FAILURE = key("failure");
    private static final FixedText REQUEST_MS = key("request_ms");
    private static final FixedText QUEUE_MS = key("queue_ms");
    private static final FixedText CONNECT_MS = key("connect_ms");
    private static final FixedText RESPONSE_MS = key("response_ms");
    private static final FixedText DATA_MS = key("data_ms");
    private static final FixedText TOTAL_MS = key("total_ms");
    private static final FixedText TLS_VERSION = key("tls_version");
    private static final FixedText REQUEST_ID = key("request_id");
    private static final FixedText TRACEPARENT = key("traceparent");
    private static final FixedText USER_AGENT = key("user_agent");
    private static final FixedText REFERER = key("referer");
    private static final FixedText ROUTE = key("route");
    private static final FixedText REASON = key("reason");
    private static final FixedText REAL_CLIENT = key("real_client");
    private static final FixedText TRIAL = key("trial");

    private boolean plain;

    private static FixedText key(String name) {
        return new FixedText(",\"" + name + "\":");
    }

    /** Appends the members after the time. Returns false, and appends nothing, if the line is too long or needs an escape. */
    boolean tryAppend(LineBuffer line, AccessRecord record, byte[] listener) {
        if (!line.room(FIXED_BYTES + listener.length + variableBytes(record))) {
            return false;
        }
        plain = LineScan.isPlain(record.text(), record.textLength()) && LineScan.isPlain(record.routeOrNull);
        byte[] out = line.bytes();
        int at = checked(out, LISTENER.copyTo(out, line.length()), listener);
        at = request(out, at, record);
        at = backend(out, at, record);
        at = times(out, at, record.course);
        at = details(out, at, record);
        if (plain) {
            line.extendTo(at);
        }
        return plain;
    }

    private static int variableBytes(AccessRecord record) {
        Endpoint endpoint = record.endpointOrNull;
        return record.textLength()
                + length(record.poolOrNull)
                + length(record.routeOrNull)
                + length(record.failureOrNull)
                + length(record.reasonOrNull)
                + (record.traceparentOrNull == null ? 0 : record.traceparentOrNull.length)
                + (endpoint == null
                        ? 0
                        : record.endpointText.length
                                + length(endpoint.identity().zone()));
    }

    private static int length(@Nullable String word) {
        return word == null ? 0 : word.length();
    }

    private int request(byte[] out, int from, AccessRecord record) {
        int at = checked(out, PROTOCOL.copyTo(out, from), record.spoken.word());
        at = checked(out, CLIENT.copyTo(out, at), record.client.addressText());
        at = LineText.number(
                out, CLIENT_PORT.copyTo(out, at), record.client.address().getPort());
        at = text(out, METHOD.copyTo(out, at), record, AccessRecord.METHOD);
        at = text(out, HOST.copyTo(out, at), record, AccessRecord.HOST);
        at = text(out, TARGET.copyTo(out, at), record, AccessRecord.TARGET);
        at = STATUS.copyTo(out, at);
        at = record.course.status() == 0 ? NULL.copyTo(out, at) : LineText.number(out, at, record.course.status());
        at = LineText.number(out, BYTES_IN.copyTo(out, at), record.course.bytesIn());
        return LineText.number(out, BYTES_OUT.copyTo(out, at), record.course.bytesOut());
    }

    private int backend(byte[] out, int from, AccessRecord record) {
        Endpoint endpoint = record.endpointOrNull;
        int at = word(out, POOL.copyTo(out, from), record.poolOrNull);
        at = word(
                out,
                ZONE.copyTo(out, at),
                endpoint == null ? null : endpoint.identity().zone());
        at = TIER.copyTo(out, at);
        at = endpoint == null ? NULL.copyTo(out, at) : LineText.number(out, at, record.tier);
        at = ENDPOINT.copyTo(out, at);
        at = endpoint == null ? NULL.copyTo(out, at) : checked(out, at, record.endpointText);
        at = word(out, AFFINITY.copyTo(out, at), record.affinityOrNull == null ? null : record.affinityOrNull.word());
        at = LineText.number(out, RETRIES.copyTo(out, at), record.course.retries());
        at = word(out, ENDED.copyTo(out, at), record.ended);
        return word(out, FAILURE.copyTo(out, at), record.failureOrNull);
    }

    private static int times(byte[] out, int from, Course course) {
        int at = millis(out, REQUEST_MS.copyTo(out, from), course.requestNanos());
        at = millis(out, QUEUE_MS.copyTo(out, at), course.queueNanos());
        at = millis(out, CONNECT_MS.copyTo(out, at), course.connectNanos());
        at = millis(out, RESPONSE_MS.copyTo(out, at), course.responseNanos());
        at = millis(out, DATA_MS.copyTo(out, at), course.dataNanos());
        return millis(out, TOTAL_MS.copyTo(out, at), course.totalNanos());
    }

    private int details(byte[] out, int from, AccessRecord record) {
        TlsFacts tls = record.client.tlsOrNull();
        int at = word(out, TLS_VERSION.copyTo(out, from), tls == null ? null : tls.version());
        at = requestId(out, REQUEST_ID.copyTo(out, at), record);
        at = TRACEPARENT.copyTo(out, at);
        at = record.traceparentOrNull == null
                ? text(out, at, record, TRACEPARENT_SLOT)
                : checked(out, at, record.traceparentOrNull);
        at = text(out, USER_AGENT.copyTo(out, at), record, USER_AGENT_SLOT);
        at = text(out, REFERER.copyTo(out, at), record, REFERER_SLOT);
        at = word(out, ROUTE.copyTo(out, at), record.routeOrNull);
        at = word(out, REASON.copyTo(out, at), record.reasonOrNull);
        at = checked(out, REAL_CLIENT.copyTo(out, at), record.realClient.addressText());
        return word(out, TRIAL.copyTo(out, at), record.course.trialWordOrNull());
    }

    private static int requestId(byte[] out, int at, AccessRecord record) {
        if (record.theirRequestId) {
            return text(out, at, record, REQUEST_ID_SLOT);
        }
        return record.ownRequestId
                ? quote(
                        out,
                        at,
                        LineText.hex(out, LineText.hex(out, at + 1, record.requestIdHigh), record.requestIdLow))
                : NULL.copyTo(out, at);
    }

    private static int millis(byte[] out, int at, long nanos) {
        long micros = nanos / 1000;
        return nanos < 0
                ? NULL.copyTo(out, at)
                : LineText.thousandths(out, LineText.number(out, at, micros / 1000), (int) (micros % 1000));
    }

    private static int word(byte[] out, int at, @Nullable String word) {
        return word == null ? NULL.copyTo(out, at) : quote(out, at, LineText.word(out, at + 1, word));
    }

    /** A text of the request. All of them have been checked together. */
    private static int text(byte[] out, int at, AccessRecord record, int slot) {
        if (!record.has(slot)) {
            return NULL.copyTo(out, at);
        }
        int start = record.start(slot);
        int length = record.end(slot) - start;
        System.arraycopy(record.text(), start, out, at + 1, length);
        return quote(out, at, at + 1 + length);
    }

    private int checked(byte[] out, int at, byte[] text) {
        plain &= LineScan.copyIfPlain(text, 0, text.length, out, at + 1);
        return quote(out, at, at + 1 + text.length);
    }

    private static int quote(byte[] out, int before, int after) {
        out[before] = '"';
        out[after] = '"';
        return after + 1;
    }
}
