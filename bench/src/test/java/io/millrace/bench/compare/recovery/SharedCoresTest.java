package io.millrace.bench.compare.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SharedCoresTest {
    @ParameterizedTest
    @CsvSource({"1, 400", "4, 400", "8, 800", "48, 9600"})
    void requestsShareTheCoresAndTooManyThrash(int requests, int millis) {
        SharedCores cores = new SharedCores();
        AtomicInteger responses = new AtomicInteger();
        cores.advance(1000);
        for (int i = 0; i < requests; i++) {
            cores.add(400, responses::incrementAndGet);
        }

        cores.advance(millis - 1);
        assertThat(responses).hasValue(0);
        cores.advance(2);
        assertThat(responses).hasValue(requests);
    }
}
