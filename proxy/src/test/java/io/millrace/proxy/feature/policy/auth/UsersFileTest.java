package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The hashes here are the output of htpasswd. */
final class UsersFileTest {
    private static final String BCRYPT = "$2y$04$7xa/2bWfFRatCbcZhKE8.eCufCeIyIa8Cd26I3y.IEjv7.5ufR1S2";

    private static UsersFile parse(String text) {
        return UsersFile.parse(Path.of("htpasswd"), text);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                BCRYPT,
                "$apr1$9iKLdLxt$dxG1kwNiNBwg0FFSGDcqu1",
                "$5$ESfPTaOuoBfhgq10$ARWiClPmgugqvzl4IXYCVKeYOJxkWEJpTLJJu7w7bb8",
                "$6$rounds=1000$PEZwsjXxuXdaiSAC$eLC5x21ExE6uCjxba8IDWSq8VzORQHFRJSWYuNWX1.6kNF9vIseklSjDyXavkn8O1JCwIzlTgBgw2SJW1Tqe9/"
            })
    void verifiesEachSupportedFormat(String hash) {
        PasswordHash parsed =
                parse("# users\r\n\r\nann:" + hash + ":Ann\r\n").users().get("ann");

        assertThat(parsed.matches("sé:cret".getBytes(UTF_8))).isTrue();
        assertThat(parsed.matches("sé:cre".getBytes(UTF_8))).isFalse();
        assertThat(parsed.matches(new byte[0])).isFalse();
        assertThat(parsed.toString()).doesNotContain(hash);
    }

    @Test
    void bcryptUsesTheFirst72BytesOfALongPassword() {
        PasswordHash hash = PasswordHash.parse("$2y$04$0aG51g6AYTHj38L/CsDpEO/25yIQtguTzZjVpTrgqPiMzdTZPEV0i");

        assertThat(hash.matches("x".repeat(100).getBytes(UTF_8))).isTrue();
        assertThat(hash.matches("x".repeat(71).getBytes(UTF_8))).isFalse();
    }

    @Test
    void reportsInvalidLinesWithoutTheirSecretsAndKeepsTheOthers() {
        UsersFile file = parse("ann:" + BCRYPT + "\nbob:hunter2\nhunter2\nann:" + BCRYPT);

        assertThat(file.users()).containsOnlyKeys("ann");
        assertThat(file.problems()).hasSize(3).noneMatch(problem -> problem.contains("hunter2"));
        assertThat(file.problems().get(0)).startsWith("line 2: ").contains("\"bob\"", "htpasswd -B");
        assertThat(file.problems().get(2)).startsWith("line 4: duplicate user");
    }

    @Test
    void aDamagedHashIsReportedOrMatchesNoOtherPassword() {
        Random random = new Random(23);
        for (int round = 0; round < 60; round++) {
            StringBuilder hash = new StringBuilder(round % 2 == 0 ? BCRYPT : "$apr1$9iKLdLxt$dxG1kwNiNBwg0FFSGDcqu1");
            hash.setCharAt(6 + random.nextInt(hash.length() - 6), "$./0z:é ".charAt(random.nextInt(8)));
            UsersFile file = parse("ann:" + hash);

            assertThat(file.size() + file.problems().size()).isEqualTo(1);
            assertThat(file.hashes()).noneMatch(parsed -> parsed.matches("other".getBytes(UTF_8)));
        }
    }

    @Test
    void routesShareOneCopyOfAFileUntilItChanges(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("htpasswd"), "ann:" + BCRYPT);
        UsersFile first = UsersFile.read(file);
        assertThat(UsersFile.read(file)).isSameAs(first);

        Files.writeString(file, "bob:" + BCRYPT);
        assertThat(UsersFile.read(file).users()).containsOnlyKeys("bob");
    }
}
