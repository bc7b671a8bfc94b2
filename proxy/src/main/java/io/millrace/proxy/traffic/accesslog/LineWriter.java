package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.config.value.LogField;
import io.millrace.proxy.net.tls.TlsFacts;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * The parts of lines, as JSON has them or as a pattern does.
 *
 * <p>A value that is not there is {@code null} in JSON, else {@code -}.
 *
 * <p>Threading: one worker. Time: {@code wallMillis} goes with {@code nowNanos}; when something began is reckoned from both.
 */
final class LineWriter {

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int CLIENT_CLOSED = 499;
    private static final int NO_RESPONSE = 444;
    private static final FixedText JSON_NULL = new FixedText("null");
    private static final FixedText DASH = new FixedText("-");

    private final LineBuffer out = new LineBuffer();
    private final DefaultLine defaultLine = new DefaultLine();
    private final TimeText iso = new TimeText(TimeText.Style.ISO);
    private final TimeText common = new TimeText(TimeText.Style.COMMON);
    private final TimeText haproxy = new TimeText(TimeText.Style.HAPROXY);
    private boolean json;
    private boolean raw;
    private byte[] listener;
    private long wallMillis;

    LineBuffer line() {
        return out;
    }

    /** What the next lines are about. */
    void about(byte[] listenerName, long nowMillis) {
        listener = listenerName;
        wallMillis = nowMillis;
    }

    void begin(boolean asJson) {
        json = asJson;
        raw = false;
        out.clear();
    }

    /** Begins a value for use outside the log: it has no escapes, and is empty if it is missing. */
    void beginRaw() {
        begin(false);
        raw = true;
    }

    void asItStands(FixedText text) {
        out.add(text);
    }

    void end() {
        out.end();
    }

    /** Writes all values of the default format of HTTP listeners, from the time on. Returns false if the line must begin anew. */
    boolean tryDefault(AccessRecord record) {
        time(iso, record);
        return defaultLine.tryAppend(out, record, listener);
    }

    /** A text of the request. */
    void text(AccessRecord record, int slot) {
        if (record.has(slot)) {
            quoted(record.text(), record.start(slot), record.end(slot));
        } else {
            nothing();
        }
    }

    private void lowerCase(AccessRecord record, int slot) {
        if (record.has(slot)) {
            String text = new String(
                    record.text(),
                    record.start(slot),
                    record.end(slot) - record.start(slot),
                    StandardCharsets.ISO_8859_1);
            quoted(text.toLowerCase(Locale.ROOT).getBytes(StandardCharsets.ISO_8859_1));
        } else {
            nothing();
        }
    }

    void claim(AccessRecord record, String name) {
        String value = record.claims.get(name);
        user(value == null ? null : value.substring(0, Math.min(value.length(), AccessRecord.MAX_TEXT_BYTES)));
    }

    void fact(LogField field, int slot, AccessRecord record) {
        switch (field) {
            case TIME -> time(iso, record);
            case TIME_COMMON -> time(common, record);
            case TIME_HAPROXY -> time(haproxy, record);
            case LISTENER -> quoted(listener);
            case LISTENER_PORT ->
                numberOrNothing(record.listenerPort == 0 ? record.client.listenerPort() : record.listenerPort);
            case SCHEME -> word(record.schemeOrNull == null ? null : record.schemeOrNull.word());
            case PROTOCOL -> quoted(record.spoken.word());
            case CLIENT -> quoted(record.client.addressText());
            case CLIENT_PORT -> out.add(record.client.address().getPort());
            case REAL_CLIENT -> quoted(record.realClient.addressText());
            case USER -> user(record.userOrNull);
            case METHOD -> text(record, AccessRecord.METHOD);
            case TARGET -> text(record, AccessRecord.TARGET);
            case PATH -> path(record);
            case QUERY -> query(record, 1);
            case QUERY_SUFFIX -> query(record, 0);
            case HOST -> text(record, AccessRecord.HOST);
            case HOST_LOWER -> lowerCase(record, AccessRecord.HOST);
            case REQUEST -> request(record);
            case STATUS -> numberOrNothing(record.course.status());
            case STATUS_COMMON ->
                statusOr(record.ended != null && record.ended.charAt(0) == 'C' ? CLIENT_CLOSED : NO_RESPONSE, record);
            case STATUS_HAPROXY -> statusOr(-1, record);
            case BYTES_IN -> out.add(record.course.bytesIn());
            case BYTES_OUT -> out.add(record.course.bytesOut());
            case DATAGRAMS_IN -> datagrams(record, record.datagramsIn);
            case DATAGRAMS_OUT -> datagrams(record, record.datagramsOut);
            case ROUTE -> route(record.routeOrNull);
            case POLICIES -> policies(record);
            case POOL -> word(record.poolOrNull);
            case ZONE ->
                word(
                        record.endpointOrNull == null
                                ? null
                                : record.endpointOrNull.identity().zone());
            case TIER -> tier(record);
            case ENDPOINT -> endpoint(record);
            case AFFINITY -> word(record.affinityOrNull == null ? null : record.affinityOrNull.word());
            case RETRIES -> out.add(record.course.retries());
            case ENDED -> word(record.ended);
            case FAILURE -> word(record.failureOrNull);
            case TRIAL -> word(record.course.trialWordOrNull());
            case DROPPED_HEADERS -> name(record.droppedHeadersOrNull);
            case REASON -> word(record.reasonOrNull);
            case REQUEST_MS -> millis(record.course.requestNanos());
            case QUEUE_MS -> millis(record.course.queueNanos());
            case CONNECT_MS -> millis(record.course.connectNanos());
            case RESPONSE_MS -> millis(record.course.responseNanos());
            case DATA_MS -> millis(record.course.dataNanos());
            case TOTAL_MS -> millis(record.course.totalNanos());
            case HAPROXY_TIMES -> haproxyTimes(record);
            case TLS_VERSION ->
                word(tlsOrNull(record) == null ? null : tlsOrNull(record).version());
            case TLS_CIPHER ->
                word(tlsOrNull(record) == null ? null : tlsOrNull(record).cipher());
            case SERVER_NAME ->
                name(tlsOrNull(record) == null ? null : tlsOrNull(record).serverNameOrNull());
            case CLIENT_NAME ->
                name(tlsOrNull(record) == null ? null : tlsOrNull(record).clientNameOrNull());
            case REQUEST_ID -> requestId(slot, record);
            case TRACEPARENT -> traceparent(slot, record);
        }
    }

    private static TlsFacts tlsOrNull(AccessRecord record) {
        return record.client.tlsOrNull();
    }

    private void time(TimeText form, AccessRecord record) {
        quote();
        form.write(out, wallMillis - record.course.totalNanos() / NANOS_PER_MILLI);
        quote();
    }

    private void path(AccessRecord record) {
        if (record.has(AccessRecord.TARGET)) {
            quoted(record.text(), record.start(AccessRecord.TARGET), record.pathEnd());
        } else {
            nothing();
        }
    }

    private void query(AccessRecord record, int skipped) {
        if (record.has(AccessRecord.TARGET) && record.end(AccessRecord.TARGET) > record.pathEnd() + 1) {
            quoted(record.text(), record.pathEnd() + skipped, record.end(AccessRecord.TARGET));
        } else {
            nothing();
        }
    }

    private void request(AccessRecord record) {
        if (!record.has(AccessRecord.METHOD)) {
            nothing();
            return;
        }
        quote();
        escaped(record.text(), record.start(AccessRecord.METHOD), record.end(AccessRecord.METHOD));
        out.add(' ');
        escaped(record.text(), record.start(AccessRecord.TARGET), record.end(AccessRecord.TARGET));
        out.add(' ');
        out.add(record.spoken.word());
        quote();
    }

    private void datagrams(AccessRecord record, long count) {
        if (record.spoken == Spoken.UDP) {
            out.add(count);
        } else {
            nothing();
        }
    }

    private void policies(AccessRecord record) {
        if (record.policies.isEmpty()) {
            nothing();
            return;
        }
        quote();
        for (int i = 0; i < record.policies.size(); i++) {
            if (i > 0) {
                out.add(',');
            }
            out.add(record.policies.get(i));
        }
        quote();
    }

    /** The default format has the route, so a usual name is written without allocation. */
    private void route(String labelOrNull) {
        if (LineScan.isPlain(labelOrNull)) {
            word(labelOrNull);
        } else {
            name(labelOrNull);
        }
    }

    private void user(String userOrNull) {
        if (userOrNull == null) {
            nothing();
        } else {
            quoted(userOrNull.getBytes(StandardCharsets.ISO_8859_1));
        }
    }

    private void tier(AccessRecord record) {
        if (record.endpointOrNull == null) {
            nothing();
        } else {
            out.add(record.tier);
        }
    }

    private void endpoint(AccessRecord record) {
        if (record.endpointOrNull == null) {
            nothing();
        } else {
            quoted(record.endpointText);
        }
    }

    private void requestId(int slot, AccessRecord record) {
        if (record.theirRequestId) {
            text(record, slot);
        } else if (record.ownRequestId) {
            quote();
            out.addHex(record.requestIdHigh);
            out.addHex(record.requestIdLow);
            quote();
        } else {
            nothing();
        }
    }

    private void traceparent(int slot, AccessRecord record) {
        if (record.traceparentOrNull == null) {
            text(record, slot);
        } else {
            quoted(record.traceparentOrNull);
        }
    }

    // ---- times

    /** With three digits of its microseconds; a negative one is not there. */
    private void millis(long nanos) {
        if (nanos < 0) {
            nothing();
            return;
        }
        out.add(nanos / NANOS_PER_MILLI);
        out.addThousandths((int) (nanos / 1000 % 1000));
    }

    /** Request, queue, connect, answer and all, or without a request queue, connect and all. */
    private void haproxyTimes(AccessRecord record) {
        quote();
        if (record.spoken.http()) {
            wholeMillis(record.course.requestNanos());
            out.add('/');
        }
        wholeMillis(record.course.queueNanos());
        out.add('/');
        wholeMillis(record.course.connectNanos());
        out.add('/');
        if (record.spoken.http()) {
            wholeMillis(record.course.responseNanos());
            out.add('/');
        }
        wholeMillis(record.course.totalNanos());
        quote();
    }

    private void wholeMillis(long nanos) {
        out.add(nanos < 0 ? -1 : nanos / NANOS_PER_MILLI);
    }

    // ---- values

    private void statusOr(int withoutResponse, AccessRecord record) {
        int status = record.course.status();
        numberOrNothing(status == 0 && record.spoken.http() ? withoutResponse : status);
    }

    private void numberOrNothing(int number) {
        if (number == 0) {
            nothing();
        } else {
            out.add(number);
        }
    }

    /** A word of this program, or of its configuration. */
    private void word(String wordOrNull) {
        if (wordOrNull == null) {
            nothing();
        } else {
            quote();
            out.add(wordOrNull);
            quote();
        }
    }

    /** A name that somebody else has chosen. */
    private void name(String nameOrNull) {
        if (nameOrNull == null) {
            nothing();
        } else {
            quoted(nameOrNull.getBytes(StandardCharsets.UTF_8));
        }
    }

    private void quoted(byte[] text) {
        quoted(text, 0, text.length);
    }

    private void quoted(byte[] text, int from, int to) {
        quote();
        escaped(text, from, to);
        quote();
    }

    private void escaped(byte[] text, int from, int to) {
        if (raw) {
            out.add(text, from, to);
        } else {
            out.addEscaped(text, from, to, json ? Escape.JSON : Escape.HEX);
        }
    }

    private void nothing() {
        if (!raw) {
            out.add(json ? JSON_NULL : DASH);
        }
    }

    private void quote() {
        if (json) {
            out.add('"');
        }
    }
}
