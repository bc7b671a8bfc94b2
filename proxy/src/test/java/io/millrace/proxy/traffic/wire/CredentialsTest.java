package io.millrace.proxy.traffic.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.RequestHeads;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The headers and URL parameters that may identify a user. */
final class CredentialsTest {
    @ParameterizedTest
    @CsvSource({
        "Accept, false",
        "Akamai-Origin-Hop, false",
        "B3, false",
        "Sec-Fetch-Site, false",
        "X-Forwarded-For, false",
        "X-Forwarded-User, true",
        "Cookie, true",
        "Authorization, true"
    })
    void anyHeaderButAnOrdinaryOneMayIdentify(String name, boolean expected) {
        assertThat(CredentialHeaders.anyReceived(RequestHeads.of("GET /", "a", name + ": 1")))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "/token=a1b2c3d4, false", "/?a=1&my_token=1, true", "/;sid=1, true", "/?token=a=b, true", "/?a=token=b, false",
        "/?z=a1b2c3d4, true", "/?z=a1b2c3d, false", "/?a1b2c3d4, true", "/?=a1b2c3d4, true", "/?v=a1b2c3d4, false",
        "/?z=a-1-b-2-c-3-d-4, false", "/?z=%C3%A9%C3%A9%C3%A9%C3%A9, false"
    })
    void aParameterCountsByItsNameOrARandomValue(String target, boolean expected) {
        assertThat(CredentialParameters.any(RequestHeads.of("GET " + target, "a")))
                .isEqualTo(expected);
    }
}
