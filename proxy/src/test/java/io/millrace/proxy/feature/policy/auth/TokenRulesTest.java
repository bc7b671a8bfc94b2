package io.millrace.proxy.feature.policy.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class TokenRulesTest {
    @Test
    void anAccessTokenWithoutAnAudienceMayComeFromAnyListedIssuer() {
        TokenRules rules = new TokenRules(
                List.of("https://id.test", "id.test"),
                List.of("*"),
                List.of(
                        new TokenRules.Required("client_id", List.of("shop")),
                        new TokenRules.Required("token_use", List.of("access"))),
                List.of(),
                0);
        Function<String, Claims> accessToken =
                issuer -> new Claims(Map.of("iss", issuer, "exp", 1, "client_id", "shop", "token_use", "access"));
        Claims idToken = new Claims(Map.of("iss", "id.test", "exp", 1, "aud", "shop", "token_use", "id"));

        assertThat(rules.refusal(accessToken.apply("https://id.test"), 0)).isNull();
        assertThat(rules.refusal(accessToken.apply("id.test"), 0)).isNull();
        assertThat(rules.refusal(accessToken.apply("http://id.test"), 0)).isEqualTo(TokenRefusal.ISSUER);
        assertThat(rules.refusal(idToken, 0)).isEqualTo(TokenRefusal.CLAIM);
    }
}
