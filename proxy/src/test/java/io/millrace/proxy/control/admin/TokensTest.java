package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class TokensTest {

    private static final String ONE = "a".repeat(32);
    private static final String OTHER = "b".repeat(1024);

    @Test
    void tellsWhoseATokenIs() {
        Tokens tokens = tokens("# two people\n\nalice " + ONE + "\r\n  bob\t " + OTHER + "  \n");
        assertThat(tokens.ownerOrNull(ONE).name()).isEqualTo("alice");
        assertThat(tokens.ownerOrNull(OTHER).name()).isEqualTo("bob");
        assertThat(tokens.ownerOrNull(ONE + "a")).isNull();
        assertThat(tokens.ownerOrNull("")).isNull();
    }

    @Test
    void refusesWhatCanBeGuessedAndWhatHasNoName() {
        assertThatThrownBy(() -> tokens("alice " + ONE.substring(1))).hasMessageContaining("31 characters");
        assertThatThrownBy(() -> tokens("alice b" + OTHER)).hasMessageContaining("1025 characters");
        assertThatThrownBy(() -> tokens("\n" + ONE)).hasMessageStartingWith("line 2 ");
        assertThatThrownBy(() -> tokens("alice bob " + ONE)).hasMessageStartingWith("line 1 ");
        assertThatThrownBy(() -> tokens(("a " + ONE + "\n").repeat(101))).hasMessageStartingWith("101 tokens");
    }

    private static Tokens tokens(String text) {
        return Tokens.of(text, false);
    }
}
