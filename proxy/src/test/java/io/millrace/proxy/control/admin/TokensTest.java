package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class TokensTest {

    private static final String ONE = "a".repeat(32);
    private static final String OTHER = "b".repeat(1024);

    @Test
    void tellsWhoseATokenIs() {
        Tokens tokens = Tokens.of("# two people\n\nalice " + ONE + "\r\n  bob\t " + OTHER + "  \n");
        assertThat(tokens.ownerOrNull(ONE)).isEqualTo("alice");
        assertThat(tokens.ownerOrNull(OTHER)).isEqualTo("bob");
        assertThat(tokens.ownerOrNull(ONE + "a")).isNull();
        assertThat(tokens.ownerOrNull("")).isNull();
    }

    @Test
    void refusesWhatCanBeGuessedAndWhatHasNoName() {
        assertThatThrownBy(() -> Tokens.of("alice " + ONE.substring(1))).hasMessageContaining("31 characters");
        assertThatThrownBy(() -> Tokens.of("alice b" + OTHER)).hasMessageContaining("1025 characters");
        assertThatThrownBy(() -> Tokens.of("\n" + ONE)).hasMessageStartingWith("line 2 ");
        assertThatThrownBy(() -> Tokens.of("alice bob " + ONE)).hasMessageStartingWith("line 1 ");
        assertThatThrownBy(() -> Tokens.of(("a " + ONE + "\n").repeat(101))).hasMessageStartingWith("101 tokens");
    }
}
