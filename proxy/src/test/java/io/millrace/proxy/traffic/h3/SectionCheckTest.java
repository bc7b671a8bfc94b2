package io.millrace.proxy.traffic.h3;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SectionCheckTest {
    @ParameterizedTest
    @CsvSource({
        "GET, accept, */*, false",
        "DELETE, accept, */*, false",
        "POST, accept, */*, true",
        "GET, content-length, 4, true",
        "DELETE, expect, 100-continue, true"
    })
    void theMethodOrAHeaderAnnouncesABody(String method, String name, String value, boolean expected) {
        SectionCheck check = new SectionCheck(line -> {}, false);

        check.field(DecodedHeader.of(":method", method));
        check.field(DecodedHeader.of(name, value));

        assertThat(check.expectsBody()).isEqualTo(expected);
    }
}
