package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GrpcTimeoutTest {

    @ParameterizedTest
    @CsvSource({
        "1n, 1",
        "20u, 20000",
        "500m, 500000000",
        "3S, 3000000000",
        "2M, 120000000000",
        "1H, 3600000000000",
        "99999999H, 9223372036854775807",
        "0m, 0"
    })
    void isDigitsAndAUnit(String value, long nanos) {
        assertThat(GrpcTimeout.nanos(RequestTextTest.line("grpc-timeout", value)))
                .isEqualTo(nanos);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "S", "5", "5s", "-1S", "1 S", "100000000n", "1.5S"})
    void isNoneWhereItIsMalformed(String value) {
        assertThat(GrpcTimeout.nanos(RequestTextTest.line("grpc-timeout", value)))
                .isEqualTo(GrpcTimeout.NONE);
    }
}
