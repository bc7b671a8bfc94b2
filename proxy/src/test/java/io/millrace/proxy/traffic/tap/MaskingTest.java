package io.millrace.proxy.traffic.tap;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.RequestHeads;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MaskingTest {
    @ParameterizedTest
    @CsvSource(delimiter = ' ', textBlock = """
            /a/b /a/b
            /a? /a?
            /a?x=1&y[]=2=3&&z=/b?c /a?x=***&y[]=***&&z=***
            /a?secret /a?***
            /a?c2VjcmV0cw==&c2VjcmU= /a?***&***
            /a;jsessionid=1/b;c?d=e;f=g /a;***/b;***?d=***
            https://ann:p@w;d@host/a@b#token=1?x https://***@host/a@b#***
            //ann@host?mail=a@b //***@host?mail=***
            """)
    void masksUrls(String url, String masked) {
        assertThat(Masking.url(url)).isEqualTo(masked);
    }

    @Test
    void masksAPasswordThatIsLongerThanWhatIsKept() {
        assertThat(Masking.headers(RequestHeads.of("GET /", "a", "Referer: http://ann:" + "s".repeat(2000) + "@host/")))
                .contains("referer: http://***");
    }

    @Test
    void masksAQueryInAMessage() {
        assertThat(Masking.message("no certificate for a?key=1")).isEqualTo("no certificate for a?key=***");
    }

    @Test
    void boundsHeaders() {
        String[] many = Collections.nCopies(70, "X-A: b").toArray(String[]::new);
        assertThat(Masking.headers(RequestHeads.of("GET /", "a", many)))
                .hasSize(65)
                .endsWith("x-a: ***", "... and 7 more");
    }
}
