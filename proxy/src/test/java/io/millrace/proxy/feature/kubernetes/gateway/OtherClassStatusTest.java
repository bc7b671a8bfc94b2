package io.millrace.proxy.feature.kubernetes.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.junit.jupiter.api.Test;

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
