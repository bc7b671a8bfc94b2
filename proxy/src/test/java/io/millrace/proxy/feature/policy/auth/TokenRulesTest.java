package io.millrace.proxy.feature.policy.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.util.JSONObjectUtils;
import io.millrace.proxy.config.value.LogPart;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    /** Each row changes one claim of a valid token. The time is 100 s, and the leeway 5 s. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "aud": ["other", "shop"]       |
            "aud": "other"                 | AUDIENCE
            "aud": [1]                     | AUDIENCE
            "exp": 96                      |
            "exp": 95                      | EXPIRED
            "exp": "200"                   | EXPIRED
            "nbf": 105                     |
            "nbf": 106                     | EARLY
            "nbf": "1"                     | EARLY
            "scope": "read"                | SCOPE
            "scope": "read", "scp": ["write"] |
            "sub": ""                      | CLAIM
            "sub": ["", {}]                | CLAIM
            "sub": "\\ud800"               | CLAIM
            "sub": 9007199254740992.0      | CLAIM
            "sub": true                    |
            "org": {"role": ["a", "admin"]} |
            "org": {"role": ["a"]}         | CLAIM
            "org": {"role": 7.0}           |
            "org": {"role": 7}             |
            "org.role": "guest"            | CLAIM
            """)
    void checksEachClaim(String change, TokenRefusal expected) throws ParseException {
        TokenRules rules = new TokenRules(
                List.of("id.test"),
                List.of("shop"),
                List.of(
                        new TokenRules.Required("sub", List.of("*")),
                        new TokenRules.Required("org.role", List.of("admin", "7"))),
                List.of("read", "write"),
                5_000);
        Map<String, Object> token = JSONObjectUtils.parse("""
                {"iss": "id.test", "aud": "shop", "exp": 200, "scope": "read write", "sub": "ann", "org": {"role": "admin"}}
                """);
        token.putAll(JSONObjectUtils.parse("{" + change + "}"));

        assertThat(rules.refusal(new Claims(token), 100_000)).isEqualTo(expected);
    }

    @Test
    void differentClaimsStayDifferentInAHeader() {
        String longestName = "n".repeat(LogPart.Claim.MAX_NAME - 2);
        Claims claims = new Claims(Map.of(
                "sub", " a b%\n\u007f ",
                "groups", List.of("a,b", "c"),
                "o", Map.of(longestName, 1, longestName + "n", 2)));

        assertThat(claims.text())
                .isEqualTo(Map.of("sub", "%20a b%25%0A%7F%20", "groups", "a%2Cb,c", "o." + longestName, "1"));
    }
}
