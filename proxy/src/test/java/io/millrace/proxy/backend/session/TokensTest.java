package io.millrace.proxy.backend.session;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.ListDiff;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokensTest {
    private static final String OLD = "0123456789abcdef0123456789abcdef";
    private static final String NEW = "fedcba9876543210fedcba9876543210";
    private static final List<String> ADDRESSES =
            IntStream.range(0, 1000).mapToObj(i -> "10.0.0.1:" + (1000 + i)).toList();

    private static String text(Tokens tokens, int endpoint) {
        return new String(tokens.of(endpoint), US_ASCII);
    }

    private static int find(Tokens tokens, String token) {
        byte[] bytes = ("=" + token + ";").getBytes(US_ASCII);
        return tokens.find(bytes, 1, bytes.length - 1);
    }

    @Test
    void eachEndpointIsFoundByItsTokenOnEveryNodeWithTheSameSecret() {
        Tokens one = tokens(Secrets.of(OLD), List.of("web"), ADDRESSES);
        Tokens other = tokens(Secrets.of(OLD + "\n"), List.of("web"), ADDRESSES);
        Set<String> tokens = new HashSet<>();
        for (int endpoint = 0; endpoint < ADDRESSES.size(); endpoint++) {
            tokens.add(text(one, endpoint));
            int found = find(other, text(one, endpoint));
            assertThat(Tokens.endpoint(found)).isEqualTo(endpoint);
            assertThat(Tokens.outdated(found)).isFalse();
        }
        assertThat(tokens).hasSize(ADDRESSES.size()).allMatch(token -> token.matches("[A-Za-z0-9_-]{22}"));
    }

    @Test
    void aTokenIsTheCodeOfPoolAndAddress() {
        // printf 'millrace affinity 1\nweb\n10.0.0.1:1000' | openssl dgst -sha256 -hmac
        // 0123456789abcdef0123456789abcdef
        assertThat(text(tokens(Secrets.of(OLD), List.of("web"), ADDRESSES), 0)).isEqualTo("gOjzl2TpgQTr47uATW7fXA");
    }

    @Test
    void theTokensOfAnotherPoolOrSecretStandForNothing() {
        Tokens tokens = tokens(Secrets.of(OLD), List.of("web"), ADDRESSES);
        assertThat(find(tokens, text(tokens(Secrets.of(OLD), List.of("app"), ADDRESSES), 0)))
                .isNegative();
        assertThat(find(tokens, text(tokens(Secrets.of(NEW), List.of("web"), ADDRESSES), 0)))
                .isNegative();
        assertThat(find(tokens, text(tokens(Secrets.random(), List.of("web"), ADDRESSES), 0)))
                .isNegative();
        assertThat(find(tokens(Secrets.of(OLD), List.of("web"), List.of()), text(tokens, 0)))
                .isNegative();
    }

    @Test
    void whatASecondSecretMadeIsFoundAndOutdated() {
        Tokens before = tokens(Secrets.of(OLD), List.of("web"), ADDRESSES);
        Tokens after = tokens(Secrets.of(NEW + "\n# the one before\n\n" + OLD), List.of("web"), ADDRESSES);
        for (int endpoint = 0; endpoint < ADDRESSES.size(); endpoint++) {
            int found = find(after, text(before, endpoint));
            assertThat(Tokens.endpoint(found)).isEqualTo(endpoint);
            assertThat(Tokens.outdated(found)).isTrue();
            assertThat(Tokens.outdated(find(after, text(after, endpoint)))).isFalse();
        }
    }

    @Test
    void ofEndpointsWithOneAddressTheFirstOneIsMeant() {
        Tokens tokens = tokens(Secrets.of(OLD), List.of("web"), List.of("10.0.0.1:80", "10.0.0.2:80", "10.0.0.1:80"));
        assertThat(tokens.of(2)).isEqualTo(tokens.of(0));
        assertThat(Tokens.endpoint(find(tokens, text(tokens, 2)))).isZero();
    }

    @Test
    void oneChangedCharacterStandsForNothing() {
        Tokens tokens = tokens(Secrets.of(OLD), List.of("web"), ADDRESSES);
        SplittableRandom random = new SplittableRandom(3);
        for (int i = 0; i < 20_000; i++) {
            byte[] token = tokens.of(random.nextInt(ADDRESSES.size())).clone();
            int at = random.nextInt(Tokens.LENGTH);
            byte other = (byte) random.nextInt(256);
            boolean same = token[at] == other;
            token[at] = other;
            assertThat(tokens.find(token, 0, token.length) >= 0)
                    .as("%s at %d, round %d of seed 3", new String(token, US_ASCII), at, i)
                    .isEqualTo(same);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "a",
                "AAAAAAAAAAAAAAAAAAAAA",
                "AAAAAAAAAAAAAAAAAAAAAA",
                "AAAAAAAAAAAAAAAAAAAAAAA",
                "======================"
            })
    void whatIsNoTokenStandsForNothing(String text) {
        assertThat(find(tokens(Secrets.of(OLD), List.of("web"), ADDRESSES), text))
                .isNegative();
    }

    private static Tokens tokens(Secrets secrets, List<String> pools, List<String> addresses) {
        return new Tokens(secrets, pools, null, ListDiff.whole(0, addresses.size()), addresses::get);
    }
}
