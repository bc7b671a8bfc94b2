package io.millrace.proxy.traffic.accesslog;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.traffic.client.Client;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DefaultLineTest {

    private final SplittableRandom random = new SplittableRandom(1);
    private final LineFormat format = Records.format("json");

    @Test
    void writesWhatTheStepsOfItsFormatWrite() {
        int taken = 0;
        for (int round = 0; round < 2000; round++) {
            AccessRecord record = record();
            LineWriter steps = new LineWriter();
            steps.about(LineFormat.ascii("web"), Records.END_MILLIS);
            format.writeSteps(record, steps);

            assertThat(Records.line(format, record))
                    .isEqualTo(new String(steps.line().bytes(), 0, steps.line().length(), ISO_8859_1));
            taken += steps.tryDefault(record) ? 1 : 0;
        }
        assertThat(taken).as("lines without an escape").isBetween(1000, 1900);
    }

    @Test
    void writesNumbersOfEveryLength() {
        byte[] out = new byte[LineText.LONGEST_NUMBER];
        LongStream.iterate(1, power -> 10 * power)
                .limit(19)
                .flatMap(power ->
                        LongStream.of(power, power - 1, -power, Long.MAX_VALUE / power, Long.MIN_VALUE / power))
                .forEach(number -> assertThat(new String(out, 0, LineText.number(out, 0, number), ISO_8859_1))
                        .isEqualTo(Long.toString(number)));
    }

    private AccessRecord record() {
        StringBuilder request = new StringBuilder("GET /" + word() + " HTTP/1.0\r\n");
        sometimes(() -> request.append("Host: a\r\n"));
        for (String name : List.of("User-Agent", "Referer", "X-Request-Id", "traceparent")) {
            sometimes(() -> request.append(name + ": " + text() + "\r\n"));
        }
        AccessRecord record = random.nextBoolean()
                ? Records.complete(format, request + "\r\n")
                : Records.begun(format, request + "\r\n");
        if (random.nextInt(20) == 0) {
            record.begin(Records.CLIENT, AccessRecord.Spoken.HTTP_2, record.course);
        }
        sometimes(() -> record.route(text()));
        sometimes(() -> record.pool(word()));
        sometimes(() -> record.reason(word()));
        sometimes(() -> record.end("SC", word()));
        sometimes(() -> record.requestId(random.nextLong(), random.nextLong()));
        sometimes(() -> record.traceparent(text().getBytes(ISO_8859_1)));
        sometimes(() -> record.affinity(AffinityOutcome.KEPT));
        sometimes(() -> record.realClient(Client.of(Records.ENDPOINT.address(), Records.ENDPOINT.address())));
        sometimes(() -> record.course.retried());
        sometimes(() -> record.course.sent(random.nextLong(1L << 60)));
        return record;
    }

    private void sometimes(Runnable change) {
        if (random.nextBoolean()) {
            change.run();
        }
    }

    private String word() {
        return Character.toString(random.nextInt('a', 'z')).repeat(random.nextInt(random.nextInt(20) == 0 ? 3000 : 20));
    }

    private String text() {
        return word() + (random.nextInt(10) == 0 ? "\"\\\té".charAt(random.nextInt(4)) : '-') + word();
    }
}
