package io.millrace.proxy.feature.gtm;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.server.QueryLog;
import io.millrace.proxy.traffic.accesslog.FileDestination;
import io.millrace.proxy.traffic.accesslog.LineSink;
import io.millrace.proxy.traffic.accesslog.Rotation;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DnsQueryLogTest {

    private static final QueryLog.Entry ENTRY = new QueryLog.Entry(
            new InetSocketAddress("192.0.2.7", 5353),
            false,
            "a\\\"b\\010.gtm.test",
            "A",
            "203.0.113.0/24/24",
            "NOERROR",
            false,
            List.of("192.0.2.1"));

    @Test
    void concurrentLinesAreWrittenWholeOrCountedAsDropped(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("queries.log");
        LineSink sink = new LineSink("queries.log", new FileDestination(file, new Rotation(file)), 1, 64 * 1024);
        sink.addSharedRing();
        QueryLog log = new DnsQueryLog(sink, InstantSource.fixed(Instant.EPOCH));

        IntStream.range(0, 2000).parallel().forEach(i -> log.log(ENTRY));
        sink.close(TimeUnit.SECONDS.toNanos(30));

        assertThat(Files.readAllLines(file))
                .hasSize(2000 - sink.dropped().intValue())
                .containsOnly("""
                        {"time":"1970-01-01T00:00:00.000Z","client":"192.0.2.7","client_port":5353,"protocol":"udp",\
                        "name":"a\\\\\\"b\\\\010.gtm.test","type":"A","subnet":"203.0.113.0/24/24","rcode":"NOERROR",\
                        "truncated":false,"answers":["192.0.2.1"]}""");
    }
}
