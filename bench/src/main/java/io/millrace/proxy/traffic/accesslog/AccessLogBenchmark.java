package io.millrace.proxy.traffic.accesslog;

import io.millrace.bench.Messages;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.LogFormat;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The time of one line of the access log on a worker: the request kept, the times noted, the line made and put into the ring.
 *
 * <p>Run: {@code bench/jmh.sh AccessLog}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class AccessLogBenchmark {
    private static final HeadRules RULES = new HeadRules(64 * 1024, 16 * 1024, 100, UnderscoreNames.DROP);

    @Param({"json", "clf", "haproxy"})
    private String format = "json";

    private final Client client =
            Client.of(new InetSocketAddress("198.51.100.23", 40_000), new InetSocketAddress("192.0.2.1", 80));
    private final RequestHead head = new RequestHead(RULES);
    private final Tally route = new Tally();
    private final Course course = new Course();
    private final AccessRecord record = new AccessRecord();
    private final LineRing ring = new LineRing(1 << 20);
    private final LineWriter writer = new LineWriter();
    private final byte[] listener = LineFormat.ascii("web");
    private LineFormat lines;
    private long nanos;

    @Setup
    public void setUp() {
        lines = new LineFormat(LogFormat.of(format, Protocol.HTTP));
        byte[] bytes = Messages.browserRequest();
        System.arraycopy(bytes, 0, head.room(bytes.length), head.filled(), bytes.length);
        head.fed(bytes.length);
        head.advance();
    }

    @Benchmark
    public boolean line() {
        nanos += 1_000_000;
        course.begin(route, nanos, nanos + 1000);
        record.begin(client, AccessRecord.Spoken.HTTP_1_1, course);
        record.request(head, lines);
        record.pool("app");
        course.answered(200, nanos + 1000, nanos + 200_000);
        course.sent(5000);
        course.end(nanos + 300_000);
        record.end(Ending.COMPLETE, null);
        writer.about(listener, nanos / 1_000_000);
        lines.write(record, writer);
        boolean taken = ring.tryOffer(writer.line().bytes(), writer.line().length());
        ring.taken(writer.line().length(), ring.end());
        return taken;
    }
}
