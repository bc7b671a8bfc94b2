package io.millrace.proxy.lab.site;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StampsTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            CART,    200, own,   own,   true
            CART,    200, '',    own,   false
            ACCOUNT, 200, own,   '',    false
            PAGES,   200, other, own,   true
            PAGES,   200, '',    own,   false
            PAGES,   200, other, other, false
            LIMITED, 429, '',    '',    false
            CART,    503, '',    '',    true
            CART,    503, '',    other, false
            """)
    void noticesWhatSkippedTheFilter(Service service, int status, String request, String response, boolean fits) {
        assertThat(new Stamps(request, response).fit(service, status, "own")).isEqualTo(fits);
    }
}
