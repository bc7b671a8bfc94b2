package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.spec.ConfigSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

final class ConfigSchemaTest {
    private static final SchemaRegistry FACTORY = SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12);
    private static final Schema SCHEMA = FACTORY.getSchema(ConfigSchema.json(ConfigSpec.ROOT));

    @Test
    void isAValidSchemaItself() {
        Schema meta = FACTORY.getSchema(SchemaLocation.of(SpecificationVersion.DRAFT_2020_12.getDialectId()));
        assertThat(meta.validate(ConfigSchema.json(ConfigSpec.ROOT), InputFormat.JSON))
                .isEmpty();
    }

    @ParameterizedTest
    @MethodSource("examples")
    void acceptsEveryExample(Path example) throws IOException {
        assertThat(SCHEMA.validate(json(Files.readString(example)))).isEmpty();
    }

    /** Why: the validator's own reader takes YAML for 1.1, where {@code on} is true, and leaves aliases as they are. */
    private static JsonNode json(String yaml) {
        LoadSettings yaml12 = LoadSettings.builder()
                .setSchema(new org.snakeyaml.engine.v2.schema.JsonSchema())
                .build();
        return new ObjectMapper().valueToTree(new Load(yaml12).loadFromString(yaml));
    }

    static List<Path> examples() throws IOException {
        try (Stream<Path> files = Files.list(ConfigReaderTest.EXAMPLE.getParent())) {
            List<Path> examples =
                    files.filter(file -> file.toString().endsWith(".yaml")).toList();
            assertThat(examples).isNotEmpty();
            return examples;
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("structuralProblems")
    void refusesWhatASchemaCanTell(ProblemCase example) {
        assertThat(refusals(example.yaml())).isNotEmpty();
    }

    static Stream<ProblemCase> structuralProblems() throws IOException {
        return ProblemCase.all().filter(ProblemCase::structural);
    }

    @Test
    void isTheSameTextEveryTime() {
        assertThat(ConfigSchema.json(ConfigSpec.ROOT))
                .isEqualTo(ConfigSchema.json(ConfigSpec.ROOT))
                .endsWith("}\n");
    }

    private static List<com.networknt.schema.Error> refusals(String yaml) {
        return SCHEMA.validate(yaml, InputFormat.YAML);
    }
}
