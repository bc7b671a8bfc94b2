package io.millrace.proxy.traffic.accesslog;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.Endpoints;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.LogFormat;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.InetSocketAddress;

/** Records of exchanges that were not, and the lines they give. */
final class Records {
    static final Endpoint ENDPOINT = Endpoints.at("app", "east", new InetSocketAddress("10.0.0.9", 8080));
    static final Client CLIENT =
            Client.of(new InetSocketAddress("192.0.2.7", 40123), new InetSocketAddress("127.0.0.1", 80));

    /** 2026-11-23T15:04:05.123Z, when the records end. */
    static final long END_MILLIS = 1_795_446_245_123L;

    private static final long MICRO = 1000;
    private static final HeadRules RULES = new HeadRules(65_536, 16_384, 100, HeadRules.UnderscoreNames.ALLOW);

    private Records() {}

    static LineFormat format(String text) {
        return new LineFormat(LogFormat.of(text, Protocol.HTTP));
    }

    static RequestHead head(String request) {
        RequestHead head = new RequestHead(RULES);
        byte[] bytes = request.getBytes(ISO_8859_1);
        System.arraycopy(bytes, 0, head.room(bytes.length), head.filled(), bytes.length);
        head.fed(bytes.length);
        assertThat(head.advance()).as(request).isEqualTo(Progress.COMPLETE);
        return head;
    }

    /** An exchange with five phases of 1.5, 0.25, 2, 10.001 and 3 ms, that ended in order. */
    static AccessRecord complete(LineFormat format, String request) {
        AccessRecord record = begun(format, request);
        record.theirRequestId();
        record.pool("app");
        record.endpoint(ENDPOINT, 1);
        record.course.connecting(ENDPOINT.tally(), 1_750 * MICRO);
        record.course.found(ENDPOINT.tally(), 3_750 * MICRO);
        record.course.answered(200, 3_750 * MICRO, 13_751 * MICRO);
        record.course.received(10);
        record.course.sent(5000);
        record.course.end(16_751 * MICRO);
        record.end(Ending.COMPLETE, null);
        return record;
    }

    static AccessRecord begun(LineFormat format, String request) {
        AccessRecord record = new AccessRecord();
        Course course = new Course();
        course.begin(new Tally(), 0, 1_500 * MICRO);
        record.begin(CLIENT, AccessRecord.Spoken.HTTP_1_1, course);
        record.request(head(request), format);
        return record;
    }

    static String line(LineFormat format, AccessRecord record) {
        LineWriter writer = new LineWriter();
        writer.about(LineFormat.ascii("web"), END_MILLIS);
        format.write(record, writer);
        return new String(writer.line().bytes(), 0, writer.line().length(), ISO_8859_1);
    }
}
