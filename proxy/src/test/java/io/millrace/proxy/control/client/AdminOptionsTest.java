package io.millrace.proxy.control.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@NullMarked
class AdminOptionsTest {
    private static final String TOKEN = "MILLRACE_TOKEN";
    private static final String TOKEN_FILE = "MILLRACE_TOKEN_FILE";

    @Test
    void theFlagGoesBeforeTheTokenVariableAndThatBeforeTheFileVariable(@TempDir Path directory) throws Exception {
        Path own = Files.writeString(directory.resolve("own"), "of-flag\n");
        Path tokens = Files.writeString(directory.resolve("tokens"), "# operators\nalice first\nbob second\n");
        Map<String, String> both = Map.of(TOKEN, "of-variable", TOKEN_FILE, tokens.toString());

        assertThat(options("--token-file", own.toString()).tokenOrNull(both)).isEqualTo("of-flag");
        assertThat(options().tokenOrNull(both)).isEqualTo("of-variable");
        assertThat(options().tokenOrNull(Map.of(TOKEN_FILE, tokens.toString()))).isEqualTo("first");
        assertThat(options().tokenOrNull(Map.of())).isNull();
    }

    @Test
    void anUnusableTokenIsRefusedWithItsSource(@TempDir Path directory) throws Exception {
        Path missing = directory.resolve("missing");
        Path empty = Files.createFile(directory.resolve("empty"));

        assertThatThrownBy(() -> options().tokenOrNull(Map.of(TOKEN_FILE, missing.toString())))
                .hasMessage("MILLRACE_TOKEN_FILE: cannot be read: " + missing);
        assertThatThrownBy(() -> options().tokenOrNull(Map.of(TOKEN_FILE, empty.toString())))
                .hasMessage(empty + ": no token (expected: one word)");
        assertThatThrownBy(() -> options().tokenOrNull(Map.of(TOKEN, "two words")))
                .hasMessage("MILLRACE_TOKEN: no token (expected: one word)");
    }

    private static AdminOptions options(String... arguments) {
        return CommandLine.populateCommand(new AdminOptions(), arguments);
    }
}
