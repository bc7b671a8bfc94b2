package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RecipeTest {

    static List<String> headings() throws IOException {
        return Files.readAllLines(Recipe.PAGE).stream()
                .filter(line -> line.startsWith("## ") && !line.endsWith(" in production"))
                .map(line -> line.substring("## ".length()))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("headings")
    void bothFilesAreValidWithoutWarnings(String heading) throws IOException {
        for (Recipe recipe : List.of(Recipe.simplest(heading), Recipe.production(heading))) {
            assertThat(ConfigReader.read("millrace.yaml", recipe.file().toPrettyString()))
                    .isInstanceOfSatisfying(
                            ConfigReader.Valid.class,
                            valid -> assertThat(valid.warnings()).isEmpty());
        }
    }
}
