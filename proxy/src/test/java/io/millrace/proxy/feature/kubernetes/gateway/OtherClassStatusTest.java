package io.millrace.proxy.feature.kubernetes.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

final class OtherClassStatusTest {
    @Test
    void theVerdictOfAnotherMillraceStaysUntilTheClassChanges() throws IOException {
        JsonNode accepted = new ObjectMapper().readTree("""
                { "conditions": [ { "type": "Accepted", "status": "True", "observedGeneration": 1 } ] }
                """);

        assertThat(new OtherClassStatus(1).over(accepted, "now")).isEmpty();
        assertThat(new OtherClassStatus(2).over(accepted, "now").toString())
                .contains("status=False", "observedGeneration=2");
    }
}
